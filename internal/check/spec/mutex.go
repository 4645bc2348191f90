package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// overlaps is the main rule of the property mutex. A client begins to believe that it holds the lock, while the
// beliefs of others leave no room for it.
//
//	A acquire 0-1 ok lease=2 deadline=9
//	B acquire 4-5 ok lease=2
func (l *Lock) overlaps() (found []Violation) {
	for _, g := range l.Grants {
		believes := func(other *Grant) bool { return other.Ret < g.Ret && g.Ret < other.Believed }
		if g.Believed <= g.Ret || !l.Full(g, l.Grants, believes) {
			continue
		}
		for _, earlier := range l.Grants {
			if earlier.Excludes(g) && believes(earlier) {
				found = append(found, violation(l.kindOfOverlap(earlier, g), g.Op, earlier.origin.Call, g.Ret))
			}
		}
	}
	return found
}

// kindOfOverlap tells apart the two overlaps that the earlier holder could have prevented.
func (l *Lock) kindOfOverlap(earlier, later *Grant) Rule {
	switch {
	case l.Watched && l.heldWhileCut(earlier, later):
		return HeldWhileCut
	case l.Watched && l.usedUp(earlier, later):
		return UsedUp
	}
	return Overlap
}

// heldWhileCut reports whether a holder that promises to report its losses was cut off when another client got the lock.
// Its own clock could have told it, unless it was frozen or its clock jumped.
//
//	watched lease=10 can=lost
//	A acquire 0-1 ok lease=10
//	partition A 2-20
//	B acquire 12-13 ok lease=10
func (l *Lock) heldWhileCut(holder, rival *Grant) bool {
	first := holder.section.first
	cut := int64(never)
	for _, f := range l.FaultsOf(holder.Process) {
		if f.During(first.Call, rival.Ret) && !f.Breaks {
			return false
		}
		if f.From > first.Ret && f.During(rival.Ret, rival.Ret) {
			cut = min(cut, f.From)
		}
	}
	// A session may end with its connection, and no clock foretells that. A refusal well after the cut
	// shows that this session lasted until a timeout.
	timedOut := slices.ContainsFunc(l.refusals(), func(op *history.Op) bool {
		return op.Call >= cut+l.Requested/4 && op.Ret < rival.Ret && !l.Exposed(op.Process, op.Call, op.Ret)
	})
	foreseeable := holder.Lease > 0 || timedOut
	return l.Can(holder.Process, evidence.CanNotify) && cut < never && foreseeable
}

// usedUp reports whether a client waited for the lock, and lost it without a fault within half a lease
// of the earliest instant at which it can have got it.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	B acquire 2-10 ok lease=1
//	A release 9-11 ok
//	C acquire 12-13 ok lease=10
func (l *Lock) usedUp(waiter, rival *Grant) bool {
	first := waiter.section.grants[0]
	undisturbed := !l.Exposed(first.Process, first.Call, rival.Ret)
	return waiter.Lease > 0 && undisturbed && l.earliest(first) > max(first.Call, rival.Ret-l.Requested/2)
}

// earliest returns when a grant was asked for or, if that is later, when the clients that it waited for left room.
func (l *Lock) earliest(g *Grant) int64 {
	instants := []int64{g.Call, g.Ret}
	for _, other := range l.Grants {
		instants = append(instants, min(max(g.Call, l.keptUntil(other)), g.Ret))
	}
	slices.Sort(instants)
	for _, x := range instants {
		ahead := func(other *Grant) bool {
			return other.section.first.Ret < g.Call && other.Ret < g.Ret && l.keptUntil(other) > x
		}
		if !l.Full(g, l.Grants, ahead) {
			return x
		}
	}
	return g.Ret
}

// keptUntil is standsUntil, but knows that an undisturbed client has renewed in the background until its release.
func (l *Lock) keptUntil(g *Grant) int64 {
	s := g.section
	released := g.release != nil && g.release.Outcome == history.Done
	renewed := l.Keeps(g.Process) && !l.Exposed(g.Process, s.first.Call, g.Ended)
	if released && renewed && g.Ended == g.release.Call {
		return g.Ended
	}
	return l.standsUntil(g)
}

// standsUntil returns a time until which a grant certainly stood. A grant without a lease lasts as long as its
// belief, unless a fault may have ended its session.
func (l *Lock) standsUntil(g *Grant) int64 {
	switch {
	case g.Lease > 0:
		return min(g.Ended, g.Call+g.Lease)
	case l.Exposed(g.Process, g.section.first.Call, g.Ended):
		return 0
	}
	return min(g.Ended, g.Believed)
}

// displacer returns the first grant before the time to which proves that a holder had lost the lock
// after the time from. It returns nil if there is none.
func (l *Lock) displacer(holder *Grant, from, to int64) (first *Grant) {
	for _, g := range l.Grants {
		instant := max(from, g.Ret)
		later := g.Call > from || l.heldUntil(g) > instant
		beside := func(other *Grant) bool {
			together := other.Ret < g.Ret && (other.Ret < g.Call || l.standsUntil(g) > g.Ret)
			return other == g || together && l.standsUntil(other) > instant
		}
		repeats := g.origin != g && !l.leased // a session's renewal says no more than its grant
		displaces := g.Excludes(holder) && l.Full(holder, l.Grants, beside)
		proves := later && !repeats && displaces
		if proves && g.Ret < to {
			first = g
			to = g.Ret
		}
	}
	return first
}

// unnoticedLosses is a rule of mutex. A client claims a lock that another client has certainly got. It claims
// that lock by answering a check with true. A client that watches its lock in the background has a lease to
// learn of the loss. One that also promises to report the loss claims the lock by silence, after one more lease.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	B acquire 12-13 ok lease=10
//	A check 14-15 ok value=true
func (l *Lock) unnoticedLosses() (found []Violation) {
	claim := func(g *Grant, op *history.Op, seen, due, end int64) {
		if l.Watches(g.Process) {
			due -= l.longest()
		}
		if due > seen && l.displacer(g, seen, due) != nil {
			found = append(found, violation(UnnoticedLoss, op, due+1, end))
		}
	}
	for _, op := range l.Calls {
		if g := l.lastGrant(op.Process, op.Call); g != nil && l.Says(op, "true") {
			claim(g, op, l.lastAnswer(op.Process, op.Call), op.Call, op.Call)
		}
	}
	for _, g := range l.Grants {
		reports := l.Keeps(g.Process) && l.Can(g.Process, evidence.CanNotify)
		if end := min(g.Believed, l.End()); reports && (g.Lease > 0 || g == g.section.last()) {
			claim(g, nil, g.seen, end-l.longest(), end)
		}
	}
	return found
}

// lastAnswer returns when the service last told a client before t that it had the lock.
func (l *Lock) lastAnswer(client int32, t int64) (last int64) {
	for _, op := range l.Calls {
		if op.Process == client && op.Call < t && evidence.Granted(op) {
			last = op.Ret
		}
	}
	return last
}

// expiredGrants is a rule of mutex. A client accepts a grant that was over when it arrived, by the client's
// deadline or by the rest of the lease that it states. The times alone prove nothing, because the machine may have
// delayed the answer. So a fault must have held the answer back for a quarter of a lease more, and the history must
// show within half a lease that the grant was gone.
//
//	watched lease=10
//	A acquire 0-16 ok lease=10 deadline=10
//	partition A 1-15
//	B acquire 17-18 ok lease=10
func (l *Lock) expiredGrants() (found []Violation) {
	for _, g := range l.Grants {
		term := l.Terms[g.Term]
		const over = 1 // what an answer states if nothing is left of its lease
		knows := g.Kind == history.KindAcquire && (term.Until > 0 || term.TTL == over)
		heldBack := slices.ContainsFunc(l.FaultsAround(g.Process), func(f evidence.Fault) bool {
			end := max(term.Until, max(f.From, g.Call)+l.Requested)
			return f.Breaks && min(f.To, g.Ret) >= end+l.Requested/4
		})
		soon := g.Ret + l.Requested/2
		gone := l.displacer(g, g.Ret, min(soon, g.Ended)) != nil || term.Until > 0 && g.told < soon
		if knows && heldBack && gone {
			found = append(found, violation(ExpiredGrant, g.Op, g.Call, g.Ret))
		}
	}
	return found
}

// overOnArrival is a rule of mutex. It is usedUp for a waiter whose deadline had passed when it got the lock.
// Such a waiter never believed in the lock, so no overlap shows the flaw.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	B acquire 2-10 ok lease=1 deadline=3
//	A release 9-11 ok
//	C acquire 12-13 ok lease=10
func (l *Lock) overOnArrival() (found []Violation) {
	for _, g := range l.Grants {
		_, deadline := l.Term(g.Op)
		rival := l.displacer(g, g.Ret, g.Ended)
		over := g.Fresh() && deadline > 0 && deadline <= g.Ret
		if over && rival != nil && l.usedUp(g, rival) {
			found = append(found, violation(OverOnArrival, g.Op, g.Call, g.Ret))
		}
	}
	return found
}
