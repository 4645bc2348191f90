package excuse

import (
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file has the excuses for the rules of liveness that other requests earn.

// unansweredIn returns the acquires and renewals without an answer that were called between two times.
func (l *lock) unansweredIn(from, to int64) []int32 {
	calledBy := func(t int64) int {
		return sort.Search(len(l.Unanswered), func(i int) bool { return l.Ops[l.Unanswered[i]].Call > t })
	}
	return l.Unanswered[calledBy(min(from-1, to)):calledBy(to)]
}

func anyRequest(l *lock, v *find.Violation) covered {
	return wholly(len(l.unansweredIn(0, v.Span.To)) > 0)
}

func recentRequest(l *lock, v *find.Violation) covered {
	from := min(v.Span.From, l.First(&l.Holds[v.Hold]).Call)
	return wholly(len(l.unansweredIn(from, v.Span.To)) > 0)
}

// ghosts are the unanswered requests that have explained earlier refusals.
type ghosts struct {
	spent int   // so many of holds.Lock.Unanswered
	until int64 // the end of the last one's lease
}

// ghostGrant assumes that an unanswered request was granted without its client's knowledge: just before the refusal or,
// if the refused client waited the whole time, before the bound had passed. Each request is granted at most once.
func ghostGrant(l *lock, v *find.Violation) covered {
	if l.Unlimited() {
		return anyRequest(l, v)
	}
	if l.ghosts == nil {
		l.ghosts = map[spec.Rule]*ghosts{spec.RefusedWhileFree: {until: nothing}, spec.ReaderRefused: {until: nothing}}
	}
	g := l.ghosts[v.Rule]
	for g.until < v.Span.From && g.spent < len(l.Unanswered) {
		granted := v.Op.Ret
		if waited := v.To > v.Op.Call; waited {
			granted = min(granted, max(v.From, g.until)+l.Limit())
		}
		if l.Ops[l.Unanswered[g.spent]].Call > granted {
			break
		}
		g.spent++
		g.until = granted + l.LongestLease
	}
	return covered{g.until, holds.None}
}

func rivalAtExit(l *lock, v *find.Violation) covered {
	return wholly(l.failedToo(v.Op, v.To-evidence.ShutdownGrace(l.Requested), func(*history.Op) bool { return true }))
}

// rivalOrQueue also covers a place in the queue. A client that waited may leave one behind, and so may a writer among readers.
func rivalOrQueue(l *lock, v *find.Violation) covered {
	competed := l.failedToo(v.Op, v.To-l.Requested/2, func(*history.Op) bool { return true })
	queued := l.failedToo(v.Op, v.Op.Call-l.LongestLease, func(rival *history.Op) bool { return l.leavesPlace(rival, v.Op) })
	return wholly(competed || queued || l.queuedByError(v.Op))
}

// queueAhead covers a waiter for a lease after another has given up.
func queueAhead(l *lock, v *find.Violation) covered {
	return wholly(l.failedToo(v.Op, v.Span.From-l.LongestLease, func(rival *history.Op) bool {
		return rival.Ret < v.Span.To && l.leavesPlace(rival, v.Op)
	}))
}

// leavesPlace reports whether a failed acquire may have left a place in the queue ahead of op.
func (l *lock) leavesPlace(rival, op *history.Op) bool {
	return l.Terms[rival.Term].Until > rival.Call || l.Reads(op) && !l.Reads(rival)
}

// failedToo reports whether another client's acquire has failed that meets a condition, and was in progress
// between since and the answer to op.
func (l *lock) failedToo(op *history.Op, since int64, condition func(*history.Op) bool) bool {
	if l.failures == nil {
		var all []evidence.Period
		for _, i := range l.Misses {
			if miss := l.Op(i); miss.Outcome == history.Failed {
				all = append(all, evidence.Period{Span: evidence.Span{From: miss.Call, To: miss.Ret}, Of: int(i)})
			}
		}
		l.failures = new(evidence.NewPeriods(all))
	}
	for p := range l.failures.Meeting(evidence.Span{From: since, To: op.Ret}) {
		if rival := &l.Ops[p.Of]; rival.Process != op.Process && condition(rival) {
			return true
		}
	}
	return false
}

// queuedByError reports whether another client's acquire has ended in an error, and that client has not had the lock
// to itself since.
func (l *lock) queuedByError(op *history.Op) bool {
	return slices.ContainsFunc(l.unansweredIn(0, op.Ret), func(i int32) bool {
		rival := l.Op(i)
		last := l.LastBefore(rival.Process, op.Call)
		served := last != holds.None && l.Holds[last].Asked > rival.Call && !l.Shared()
		return rival.Kind == history.KindAcquire && rival.Process != op.Process && !served
	})
}

// miscount covers a release after which the service may still count an acquire of the same client. If the client has
// released each grant, only a failed acquire can have added that count, and the service must forget it within a lease.
func miscount(l *lock, v *find.Violation) covered {
	h := &l.Holds[v.Hold]
	if h.Pending && (l.followsError(h) || !l.releasedEachGrant(h)) {
		return wholly(true)
	}
	return lostRelease(l, v)
}

// followsError reports whether an acquire of the same client ended in an error at most one lease before h was requested.
// The lease counts from the end of that acquire, because a client may send retries long after the fault.
func (l *lock) followsError(h *holds.Hold) bool {
	return slices.ContainsFunc(l.unansweredIn(0, h.Asked), func(i int32) bool {
		return l.Ops[i].Process == h.Client && l.AnsweredAt(l.Op(i)) >= h.Asked-l.LongestLease
	})
}

// releasedEachGrant reports whether the client of a re-entrant lock has released, one by one, each grant up to a hold.
func (l *lock) releasedEachGrant(h *holds.Hold) bool {
	return l.Reentrant && l.Leases && !slices.ContainsFunc(l.HoldsOf(h.Client), func(n int32) bool {
		own := &l.Holds[n]
		return own.Asked <= h.Asked && (own.Inner || !l.ReleasedWith(own, history.Done))
	})
}

// lostRelease covers a grant of a re-entrant lock that the service may have counted as a nested one, because the
// client's earlier release has an unknown outcome.
func lostRelease(l *lock, v *find.Violation) covered {
	h := &l.Holds[v.Hold]
	return wholly(l.Reentrant && slices.ContainsFunc(l.HoldsOf(h.Client), func(n int32) bool {
		own := &l.Holds[n]
		counted := find.MayLastUntil(l.Lock, own)
		if own.Surplus { // the answer to the last release then does not show that the lock was free
			counted += l.LongestLease
		}
		unreleased := own.Surplus || l.ReleasedWith(own, history.Unknown)
		return unreleased && own.Asked <= h.Asked && counted >= h.Asked
	}))
}
