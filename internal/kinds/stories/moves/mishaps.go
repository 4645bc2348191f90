package moves

// mishaps returns the moves for what goes wrong in an ordinary deployment, without a fault of a node or a link.
func mishaps() []move { return nil }
