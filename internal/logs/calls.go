package logs

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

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
			r.reading.OnlyMutex = r.reading.OnlyMutex || e.op == acquire || e.op == release || e.op == renew && r.invokes[e.process] == 0
		}
	}
	if !r.reading.OnlyMutex {
		return
	}
	r.note(`the log does not say when requests were sent, so only mutex is judged. This assumes that a client logs "acquired" after it gets the lock, and "released" before it lets go; --skew allows for a delay`)
	if r.Checker.Model == "" && slices.ContainsFunc(r.details, func(d detail) bool { return d.hasToken }) {
		r.note("--model fenced-mutex would also judge the tokens")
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
		case c.open > 0 && request{r.events[c.open-1].op, r.events[c.open-1].key}.answeredBy(e):
			e.key = max(e.key, r.events[c.open-1].key) // only one of them may name the lock
			r.events[c.open-1].key, c.open = e.key, 0
		case c.open > 0 || c.overlaps > 0:
			shared.add(func() string {
				open := &r.events[cmp.Or(c.open, c.overlaps)-1]
				return fmt.Sprintf("%s: %s gets a response to %s, which does not fit its request to %s in %s. %s",
					r.where(e.at), r.nameOf(e), r.describe(e), r.describe(open), r.where(open.at), r.shareAdvice())
			})
		default:
			if missing[c.last-1] = append(missing[c.last-1], i); c.last > 0 {
				lostLines.add(func() string {
					return fmt.Sprintf("%s: %s gets a response without a request, so lines are missing or repeated", r.where(e.at), r.nameOf(e))
				})
			}
		}
		c.last = i + 1
	}
	shared.appendTo(&r.reading.Unread)
	lostLines.appendTo(&r.reading.Gaps)
	return missing
}

func (r *reader) nameOf(e *event) string {
	name := r.processes.all[e.process]
	if name == fileAt(r.files, e.at).client { // paths differ at their ends, which quote would cut off
		return strconv.Quote(name)
	}
	return quote(name)
}

func (r *reader) describe(e *event) string { return operations[e.op] + " " + quote(r.keys.all[e.key]) }

// shareAdvice says how to tell apart clients that share a name.
func (r *reader) shareAdvice() string {
	name := strings.Join(append(r.Fields.alternatives(fieldProcess), []string{fileField})[0], "+")
	switch {
	case r.Fields.mapped[fieldProcess] != nil:
	case r.clientField != "":
		name = r.clientField
	case r.fileClients:
		name = fileField
	}
	if len(r.files) > 1 && name != fileField {
		return fmt.Sprintf("If the files overlap, remove the repeated lines. If several clients share this name, join it with a field that tells them apart, as in %s", fieldFlag(fieldProcess, fileField+"+"+name))
	}
	return fmt.Sprintf("If several clients share this name, join it with a field that tells them apart, such as the thread or the key: %s", fieldFlag(fieldProcess, name+"+FIELD"))
}
