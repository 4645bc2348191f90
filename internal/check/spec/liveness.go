package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// This file has the rules of liveness that allow a bound: by default, the longest lease and one second.

// refusedWhileFree is the main rule of the property liveness. A client is refused although nobody can have held
// the lock for longer than the bound. Only a refusal proves anything: a late answer may report a grant that was made at once.
//
//	A acquire 0-1 ok lease=5
//	B acquire 60-61 fail
func (l *Lock) refusedWhileFree() []Violation {
	return l.refusedDespite(RefusedWhileFree, l.refusals(), l.mayBeHeld(l.Grants))
}

// readersRefused is the same rule for the readers of a read-write lock. Only writers may keep a reader out.
// A writer that was refused may leave its mark for a lease, and a lock may refuse its own reader.
//
//	watched lease=5 can=shared,keepalive
//	A acquire 0-1 ok lease=5 value="read"
//	B acquire 60-61 fail value="read"
func (l *Lock) readersRefused() []Violation {
	onlyReads := func(g *Grant) bool { return g.Reader && !g.mixed }
	byWriters := l.mayBeHeld(slices.DeleteFunc(slices.Clone(l.Grants), onlyReads))
	for _, op := range l.misses() {
		if op.Outcome == history.Failed && !l.Reads(op) {
			byWriters = append(byWriters, evidence.Span{From: op.Call, To: op.Ret + l.longest()})
		}
	}
	readers := slices.DeleteFunc(l.refusals(), func(op *history.Op) bool {
		own := l.lastGrant(op.Process, op.Call)
		return !l.Reads(op) || own != nil && l.mayLastUntil(own) >= op.Call
	})
	return l.refusedDespite(ReaderRefused, readers, byWriters)
}

func (l *Lock) refusedDespite(rule Rule, refusals []*history.Op, held []evidence.Span) (found []Violation) {
	for _, op := range refusals {
		v := violation(rule, op, l.RefusedFrom(op)-l.bound(), op.Ret)
		if !slices.ContainsFunc(held, v.Span.Meets) {
			found = append(found, v)
		}
	}
	return found
}

// starved is a rule of liveness. A client asks in vain at least three times, and for longer than the bound, while
// nobody can have held the lock. Errors count as well as refusals. A pool may have a few broken connections, each of which fails once.
//
//	watched lease=5
//	A acquire 0-1 ok lease=5
//	B acquire 10-11 unknown
//	B acquire 14-15 unknown
//	B acquire 18-19 unknown
func (l *Lock) starved() (found []Violation) {
	efforts := map[int32][]*history.Op{} // by client: the attempts since its last pause
	for _, op := range l.misses() {
		if op.RetIndex < 0 {
			continue // the record ends before the answer
		}
		effort := efforts[op.Process]
		if len(effort) > 0 && !l.goesOn(effort, op) {
			effort = nil
		}
		effort = append(effort, op)
		efforts[op.Process] = effort
		if span, long := l.lastBound(effort); long && !slices.ContainsFunc(l.mayBeHeld(l.Grants), span.Meets) {
			found = append(found, violation(Starved, op, span.From, span.To))
		}
	}
	return found
}

// goesOn reports whether an attempt belongs to the same effort as earlier ones. The history does not say how long
// an error took, so two errors in a row do.
func (l *Lock) goesOn(effort []*history.Op, op *history.Op) bool {
	last := effort[len(effort)-1]
	errors := !l.Refused(last) && !l.Refused(op)
	return l.ExitAfter(op.Process, effort[0].Call).Time >= op.Call && (errors || !l.paused(last, op))
}

func (l *Lock) paused(last, next *history.Op) bool {
	return next.Call-l.Attempt(last).To > l.LongestPause(l.bound())
}

// lastBound returns the shortest end of an effort that has three attempts and lasts longer than the bound, if it has one.
func (l *Lock) lastBound(effort []*history.Op) (span evidence.Span, long bool) {
	n := len(effort) - 1
	last := l.Attempt(effort[n])
	for i := n - 2; i >= 0; i-- {
		if effort[i].Call >= last.From-l.bound() {
			continue
		}
		span = evidence.Span{From: min(last.From-l.bound(), l.Attempt(effort[n-1]).To), To: last.To}
		if l.paused(effort[i], effort[i+1]) {
			span.From = min(span.From, l.Attempt(effort[i]).To)
		}
		return span, true
	}
	return span, false
}

// mayBeHeld returns the times in which somebody may have held the lock by some grants, or by a grant from before the record.
func (l *Lock) mayBeHeld(grants []*Grant) []evidence.Span {
	spans := []evidence.Span{{From: -never, To: l.BeforeRecord(l.longest())}}
	if l.unlimited() {
		spans = append(spans, evidence.Span{From: l.Begin(), To: l.superseded(l.Begin())})
	}
	for _, g := range grants {
		spans = append(spans, evidence.Span{From: g.Call, To: l.mayLastUntil(g)})
	}
	return spans
}

// mayLastUntil returns the latest time until which a correct service may keep a grant.
func (l *Lock) mayLastUntil(g *Grant) int64 {
	switch {
	case g.freed > 0:
		return g.freed
	case g.Lease == 0 && l.unlimited():
		return l.superseded(g.seen)
	case g.Lease == 0:
		return l.keptAliveUntil(g)
	case l.Keeps(g.Process):
		return min(l.keptAliveUntil(g)+l.longest(), never)
	}
	return g.seen + l.longest()
}

// keptAliveUntil returns until when the client of a section's last grant may have kept that grant alive.
func (l *Lock) keptAliveUntil(g *Grant) int64 {
	s := g.section
	end := g.Ended
	switch {
	case g.release != nil && l.Watched: // a client may renew until its release returns
		end = l.AnsweredAt(g.release)
	case g.release != nil && s.inner:
		end = g.release.Call
	case s.inner && !s.replaced:
		end = never
	}
	if exit := l.ExitAfter(g.Process, s.first.Ret); exit.Time <= end {
		end = max(exit.Time, exit.Seen)
	}
	return max(end, g.seen) // the service may have made the grant after all that
}

// unlimited reports whether a grant may last for ever: it has no lease, and neither the user nor lockcheck has set a limit.
func (l *Lock) unlimited() bool {
	endless := slices.ContainsFunc(l.Grants, func(g *Grant) bool { return g.Lease == 0 })
	return endless && l.Bound == 0 && l.Requested == 0
}

// superseded returns the time by which a later grant has proved the end of a grant that stood at t, or never.
func (l *Lock) superseded(t int64) int64 {
	first := int64(never)
	for _, g := range l.Grants {
		if g.Call >= t && !l.Shared() && g.origin == g {
			first = min(first, g.Ret)
		}
	}
	return first
}

// longest returns an upper limit of the leases.
func (l *Lock) longest() (taken int64) {
	for _, op := range l.Calls {
		if lease, _ := l.Term(op); evidence.Granted(op) && lease > 0 {
			taken = max(taken, lease+op.Ret-op.Call)
		}
	}
	return l.Longest(taken)
}

func (l *Lock) bound() int64 { return l.BoundFor(l.longest()) }

// misses returns the acquires that were not granted.
func (l *Lock) misses() []*history.Op {
	return slices.DeleteFunc(slices.Clone(l.Calls), func(op *history.Op) bool {
		return op.Kind != history.KindAcquire || op.Outcome == history.Done
	})
}

// refusals returns the acquires that the service refused.
func (l *Lock) refusals() []*history.Op {
	return slices.DeleteFunc(l.misses(), func(op *history.Op) bool { return !l.Refused(op) })
}
