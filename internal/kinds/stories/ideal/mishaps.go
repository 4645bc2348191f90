package ideal

// HoldsOrdinarily is HoldsAlone in the one situation in which nothing else has happened.
func HoldsOrdinarily(m *Model, a Seat) bool { return HoldsAlone(m, a) && m.Ordinary() }
