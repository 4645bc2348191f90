package verdict

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/client"
)

// This file divides the calls of each client into sections. A section is the time in which a client worked, whatever it
// heard meanwhile. It shows what a run has tested and how slow the machine was. Who held a lock is for package holds to say.

// section is what a client did with a lock, from the grant until its release.
type section struct {
	client string
	grant  *history.Op
	ops    []*history.Op // after the grant, including the release
	end    int64         // when the release was invoked or the client ended; history.Never if neither happened
	shared bool          // the client is a reader
	nested int           // acquires after the grant that are not released yet
}

func (f *facts) readSections() {
	open := map[[2]int32]*section{}
	closings := f.closings
	endClients := func(until int64) {
		for ; len(closings) > 0 && closings[0].Time <= until; closings = closings[1:] {
			e := closings[0]
			on := closings[0].Targets()
			if e.Error == "" && !f.Moves {
				continue // the end of the story
			}
			for id, s := range open {
				if slices.Contains(on, s.client) {
					s.end = e.Time
					delete(open, id)
				}
			}
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		endClients(op.Call)
		id := [2]int32{op.Process, op.Key}
		granted := op.Kind == history.KindAcquire && op.Outcome == history.Done
		if s := open[id]; s != nil && s.add(op, f.can(s.client, client.CanReentrant)) {
			s.end = op.Call
			delete(open, id)
		}
		if granted && open[id] == nil {
			open[id] = &section{client: f.h.Processes[op.Process], grant: op, end: history.Never, shared: f.reads(op)}
			f.sections = append(f.sections, open[id])
		}
	}
	endClients(history.Never)
	slices.SortFunc(f.sections, func(a, b *section) int { return cmp.Compare(a.grant.Ret, b.grant.Ret) })
}

// add adds the client's next operation on the lock, and reports whether it ends the section.
func (s *section) add(op *history.Op, reentrant bool) (ends bool) {
	switch {
	case op.Kind == history.KindAcquire && (op.Outcome != history.Done || !reentrant):
		return op.Outcome == history.Done
	case op.Kind == history.KindAcquire:
		s.nested++
	case op.Kind == history.KindRelease:
		s.nested--
	}
	s.ops = append(s.ops, op)
	return s.nested < 0
}

// reads reports whether an acquire is that of a reader.
func (f *facts) reads(op *history.Op) bool { return op.Value >= 0 && f.h.Values[op.Value] == `"read"` }

// confirmation returns the section's grant, or the last successful renewal or nested acquire
// invoked before t.
func (s *section) confirmation(t int64) *history.Op {
	for _, op := range slices.Backward(s.ops) {
		if op.Call < t && evidence.Granted(op) {
			return op
		}
	}
	return s.grant
}

// takeovers yields each section with each grant of its lock that another client got meanwhile,
// and that left no room for it.
func (f *facts) takeovers(yield func(earlier, later *section) bool) {
	for i, a := range f.sections {
		for _, b := range f.sections[i+1:] {
			if b.grant.Ret >= a.end {
				break
			}
			rivals := b.client != a.client && b.grant.Key == a.grant.Key
			bothRead := a.shared && b.shared
			displaces := rivals && !bothRead && f.full(b.grant)
			if displaces && !yield(a, b) {
				return
			}
		}
	}
}

// full reports whether other clients had all permits of a semaphore at some time during an acquire.
// For other locks it is true.
func (f *facts) full(op *history.Op) bool {
	if f.permits <= 1 {
		return true
	}
	var others []*section
	for _, s := range f.sections {
		if s.grant.Ret >= op.Ret {
			break
		}
		if s.grant.Key != op.Key || s.grant.Process == op.Process || s.end <= op.Call {
			continue
		}
		others = append(slices.DeleteFunc(others, func(x *section) bool { return x.end <= s.grant.Ret }), s)
		if len(others) >= f.permits {
			return true
		}
	}
	return false
}
