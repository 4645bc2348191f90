package excuse

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/holds"
)

// This file has the excuses for the rules that hold only for an undisturbed client.

// disturbs reports whether a fault is more than a message that comes a little later than others.
func (l *lock) disturbs(f evidence.Injection) bool {
	return !f.Overtakes || f.To-f.From >= l.Requested/4
}

// recoveredBy returns when all clients must have got over the faults that began by t and meet a condition.
func (l *lock) recoveredBy(t int64, counts func(evidence.Injection) bool) covered {
	c := covered{nothing, holds.None}
	for _, f := range l.Injections {
		if f.From <= t && l.disturbs(f) && counts(f) {
			c.until = max(c.until, f.Recovered()+l.LongestLease)
		}
	}
	return c
}

// recoveryOfAll covers each fault, because even a dead client may have a place in the queue.
func recoveryOfAll(l *lock, v *find.Violation) covered {
	c := l.recoveredBy(v.Span.To, func(evidence.Injection) bool { return true })
	c.hold = v.Hold
	return c
}

// recovery covers each fault but the death of another client. A client that is frozen or cut off may block others
// with an open transaction.
func recovery(l *lock, v *find.Violation) covered {
	return l.recoveredBy(v.Span.To, func(f evidence.Injection) bool { return !f.Fatal || f.Hits(v.Client()) })
}

// recoveryOfCall also covers a call until one like it has worked again. Only its use shows that a connection is broken.
func recoveryOfCall(l *lock, v *find.Violation) covered {
	breaks := func(f evidence.Injection) bool { return f.Breaks && f.Hits(v.Op.Process) }
	broken := l.recoveredBy(v.Span.To, breaks).until
	if broken > nothing && !l.workedSince(v.Op, broken) {
		return wholly(true)
	}
	return recovery(l, v)
}

// workedSince reports whether the client of a call has had a successful one of the same sort since t.
func (l *lock) workedSince(op *history.Op, t int64) bool {
	waits := func(x *history.Op) bool { return l.WaitedUntil(x) > x.Call }
	n, _ := l.Position(op.Index)
	for i := range slices.Backward(l.Ops[:n]) {
		earlier := &l.Ops[i]
		if earlier.Call < t {
			break
		}
		alike := earlier.Process == op.Process && earlier.Kind == op.Kind && waits(earlier) == waits(op)
		if alike && earlier.Outcome == history.Done {
			return true
		}
	}
	return false
}

// cancelled covers a wait whose limit may have come while a request was open. Nobody knows the outcome of that request.
// Without an exception, the answer "unknown" says no more than that.
func cancelled(l *lock, v *find.Violation) covered {
	const roundTrips = int64(50 * time.Millisecond)
	limit, _ := l.WaitLimit(v.Op)
	timedOut := v.Op.Call < limit && limit <= v.Span.To
	tooShort := limit-v.Op.Call < roundTrips
	plausible := l.Thrown(v.Op) == nil || tooShort || l.refusedAtLimit(v.Op.Process)
	return wholly(timedOut && plausible)
}

// refusedAtLimit reports whether a wait of a client has lasted until its limit, and ended in a refusal.
func (l *lock) refusedAtLimit(client int32) bool {
	return slices.ContainsFunc(l.Ops, func(op history.Op) bool {
		limit, _ := l.WaitLimit(&op)
		reachedLimit := op.Call < limit && limit <= op.Ret
		return op.Process == client && op.Outcome == history.Failed && reachedLimit
	})
}

// capacity covers an acquire for which the other grants may have left no connection.
func capacity(l *lock, v *find.Violation) covered {
	const smallestPool = 4 // that of pgx
	hasNoLease := func(op *history.Op) bool { return l.Terms[op.Term].TTL <= 0 && !l.Can(op.Process, evidence.CanLease) }
	return wholly(v.Op.Kind == history.KindAcquire && l.countOtherLocks(v.Op, hasNoLease) >= smallestPool)
}

// ownLimit covers the refusal of a client that holds another lock.
func ownLimit(l *lock, v *find.Violation) covered {
	isOwn := func(op *history.Op) bool { return op.Process == v.Op.Process }
	return wholly(l.Watched && l.countOtherLocks(v.Op, isOwn) > 0)
}

// countOtherLocks returns how many other locks are granted and not released when a call begins. It reads only the
// operations that meet a condition.
func (l *lock) countOtherLocks(call *history.Op, counts func(*history.Op) bool) int {
	held := map[int32]bool{}
	n, _ := l.Position(call.Index)
	for i := range l.Ops[:n] {
		op := &l.Ops[i]
		switch {
		case op.Key == call.Key || !counts(op):
		case evidence.Granted(op) && l.Lives(op.Process, op.Call, call.Call):
			held[op.Key] = true
		case op.Kind == history.KindRelease:
			delete(held, op.Key)
		}
	}
	return len(held)
}

// timeout covers a short call if a call of the same kind, delayed for about as long, ends in the same exception.
// The delayed call is covered too. It may be that of any client, because all clients run the same library.
func timeout(l *lock, v *find.Violation) covered {
	took := v.Span.To - v.Op.Call
	explains := func(op *history.Op) bool {
		alike := op.Kind == v.Op.Kind && op.Outcome == history.Unknown
		if !alike || l.typeThrownBy(op) != l.typeThrownBy(v.Op) {
			return false
		}
		delay := l.onlyDelayOf(op)
		fits := took <= int64(evidence.ShortTimeout) && delay <= 4*took
		return delay > 0 && (fits || op.Index == v.Op.Index)
	}
	for i := range l.Ops {
		if explains(&l.Ops[i]) {
			return wholly(true)
		}
	}
	return wholly(false)
}

// onlyDelayOf returns for how long a message of a call was held back while no other call began, or 0.
func (l *lock) onlyDelayOf(op *history.Op) int64 {
	for _, f := range l.Injections {
		during := op.Call <= f.From && f.From <= l.AnsweredAt(op)
		meanwhile := func(other history.Op) bool { return f.From < other.Call && other.Call < f.To }
		delaysCall := f.Overtakes && during && f.Hits(op.Process)
		if delaysCall && !slices.ContainsFunc(l.Ops, meanwhile) {
			return f.To - f.From
		}
	}
	return 0
}

// typeThrownBy returns the type of a call's exception, or "" if its client names none.
func (l *lock) typeThrownBy(op *history.Op) string {
	if thrown := l.Thrown(op); thrown != nil {
		return thrown.Type
	}
	return ""
}
