package effect

// Relate corrects the effects of requests that depend on a transaction. effects has the requests of one
// connection, in order.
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
		case e.Any(LocksRows): // outside a transaction, the row lock ends with the statement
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
		e.Outcome = Unknown // the command ran, but the reply to EXEC does not show whether its condition held
	}
	if checked {
		e.Does |= Guarded
	}
}
