package logs

import "fmt"

// operationSet is a set of operations.
type operationSet uint16

func (s operationSet) has(op operation) bool { return s&(1<<op) != 0 }

// findStandalone marks the answers whose requests were never meant to be in the log, as with lines
// that only say "acquired" and "released".
func (r *reader) findStandalone() {
	r.invokes = make([]operationSet, len(r.processes.all))
	inFile := map[*file]operationSet{}
	for i := range r.events {
		if e := &r.events[i]; e.phase == invoked && e.op != noOperation {
			r.invokes[e.process] |= 1 << e.op
			inFile[fileAt(r.files, e.at)] |= 1 << e.op
		}
	}
	for i := range r.events {
		e := &r.events[i]
		if e.completes() && !r.invokes[e.process].has(e.op) && (e.flags&pastTense != 0 || !inFile[fileAt(r.files, e.at)].has(e.op)) {
			e.flags |= standalone
			r.reading.OnlyMutex = r.reading.OnlyMutex || e.op == acquire || e.op == release
		}
	}
	if r.reading.OnlyMutex {
		r.note(`the log does not say when requests were sent, so only mutex is judged. This assumes that a client logs "acquired" after it gets the lock, and "released" before it lets go; --skew allows for a delay`)
	}
}

// missingCalls finds the other answers without a request, as at the beginning of a rotated log. Each
// gets a request at the earliest possible time, which accuses nobody: right after the previous event
// of its client. The result has the position of each answer, by that of the event before its request,
// which is -1 at the beginning.
func (r *reader) missingCalls() map[int][]int {
	type client struct {
		last, open int // positions plus one
		overlaps   int // position plus one of a request that was made while another was open
	}
	clients, missing := make([]client, len(r.processes.all)), map[int][]int{}
	var lostLines, shared problem
	for i := range r.events {
		e := &r.events[i]
		c := &clients[e.process]
		switch {
		case e.op == noOperation, e.op == lost, e.op == skip:
			continue
		case e.phase == invoked:
			if c.open > 0 {
				c.overlaps = i + 1
			}
			c.open = i + 1
		case e.flags&standalone != 0 && e.op != acquire && e.op != release && !r.reading.OnlyMutex:
			e.flags &^= standalone
			missing[c.last-1], c.open = append(missing[c.last-1], i), 0
		case e.flags&standalone != 0:
			c.open = 0
		case c.open > 0 && r.answers(e, &r.events[c.open-1]):
			c.open = 0
		case c.open > 0 || c.overlaps > 0:
			shared.add(func() string {
				return fmt.Sprintf("%s: this answer does not fit the request of %s in %s. %s", r.where(e.at), r.nameOf(e), r.where(r.events[max(c.open, c.overlaps)-1].at), r.shareAdvice())
			})
		default:
			if missing[c.last-1] = append(missing[c.last-1], i); c.last > 0 {
				lostLines.add(func() string {
					return fmt.Sprintf("%s: %s gets an answer without a request, so lines are missing or repeated", r.where(e.at), r.nameOf(e))
				})
			}
		}
		c.last = i + 1
	}
	shared.appendTo(&r.reading.Unread)
	lostLines.appendTo(&r.reading.Gaps)
	return missing
}

// answers reports whether e completes a request. If only one of them names the lock, both get its name.
func (r *reader) answers(e, request *event) bool {
	if e.op != request.op || e.key != request.key && e.key != 0 && request.key != 0 {
		return false
	}
	e.key = max(e.key, request.key)
	request.key = e.key
	return true
}

func (r *reader) nameOf(e *event) string { return quote(r.processes.all[e.process]) }

// shareAdvice says how to tell apart clients that share a name.
func (r *reader) shareAdvice() string {
	example := "process+thread or process+key"
	if len(r.files) > 1 {
		example = fileField + "+process, " + example
	}
	return "If several clients share this name, tell them apart with --field process=" + example
}
