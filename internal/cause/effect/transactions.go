package effect

// Relate completes the effects of one connection's requests, in order, by the transactions that they are in.
func Relate(effects []*Effect) {
	var inside []*Effect // nil outside a transaction
	watching, checked := false, false
	for _, e := range effects {
		switch {
		case e.Any(Watches):
			watching = true
		case e.Any(Begins):
			inside = []*Effect{}
		case e.Any(Ends):
			for _, queued := range inside {
				queued.commit(e.Outcome, checked)
			}
			inside, watching, checked = nil, false, false
		case inside != nil:
			inside = append(inside, e)
		case e.Any(LocksRows): // only until the end of its statement
			e.Does = Reads
		case e.Any(Reads):
			checked = checked || watching
		}
	}
}

// commit gives a queued command the outcome of its transaction. checked means that the transaction
// depends on something that the client has read.
func (e *Effect) commit(outcome Outcome, checked bool) {
	if e.Outcome != queued {
		return
	}
	if e.Outcome = outcome; outcome == Yes && e.Any(Guarded) {
		e.Outcome = Unknown // it ran, but its own answer is not known
	}
	if checked {
		e.Does |= Guarded
	}
}
