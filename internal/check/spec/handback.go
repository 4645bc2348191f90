package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// This file has the rules of liveness that are stricter than the bound.

// handback is the end of a section after which the lock must be free at once, and not only when the lease ends.
type handback struct {
	rule        Rule
	began, done int64
	due         int64 // the lock may be refused until then
	since       int64 // a fault from this time on may have played a part
}

// handbackOf returns how a client gave the lock back, or nil. It did if it promises to release at shutdown and has
// shut down, or if its release succeeded within the lease. A library may answer a later release without asking the service.
func (l *Lock) handbackOf(s *section) *handback {
	g := s.last()
	exit := l.ExitOfGrant(g.Process, s.first.Call, s.first.Ret)
	heldAtExit := g.Ret <= exit.Time && g.Ended == exit.Time
	if heldAtExit && exit.Closed > 0 && l.Can(g.Process, evidence.CanShutDown) {
		return &handback{KeptAtExit, exit.Time, exit.Closed, exit.Closed + evidence.ShutdownGrace(l.Requested), s.first.Ret}
	}
	op := g.release
	if op == nil || op.Outcome != history.Done || l.Requested == 0 {
		return nil
	}
	inLease := g.Lease == 0 || l.Keeps(g.Process) || op.Ret < g.Call+g.Lease
	if !inLease || min(g.Ended, g.Believed) < op.Call {
		return nil
	}
	return &handback{NotReleased, op.Call, op.Ret, op.Ret + l.Requested/2, s.first.Call - l.longest()}
}

// keptAfterHandback has two rules of liveness. The lock must not be refused half a lease after a release, or a
// quarter of a lease after a shutdown, unless another grant may still stand. Any grant that was not released may
// still stand, because a service may end a lease late.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	A release 2-3 ok
//	B acquire 9-10 fail
//
// The same after a shutdown:
//
//	watched lease=10 can=shutdown
//	A acquire 0-1 ok lease=10
//	shutdown A 2-3
//	B acquire 6-7 fail
func (l *Lock) keptAfterHandback() (found []Violation) {
	for _, s := range l.sections {
		back := l.handbackOf(s)
		for _, op := range l.refusals() {
			inTheWay := func(g *Grant) bool {
				own := g.Process == s.first.Process && g.Call <= back.began
				lingers := g.freed == 0 && (g.seen > s.first.Call || l.Shared())
				stands := lingers || l.mayLastUntil(g) >= back.done
				return !own && g.Call <= op.Ret && stands
			}
			if back != nil && l.RefusedFrom(op) > back.due && !slices.ContainsFunc(l.Grants, inTheWay) {
				found = append(found, violation(back.rule, op, back.since, op.Ret))
			}
		}
	}
	return found
}

// keptForTheDead is a rule of liveness for a lock with several holders. A client is refused although there is room
// without a holder that has died, and whose lease has been over for longer than the bound.
//
//	watched lease=5 can=semaphore permits=2
//	A acquire 0-1 ok lease=5
//	kill A 2-3
//	B acquire 28-29 ok lease=5
//	C acquire 30-31 fail
func (l *Lock) keptForTheDead() (found []Violation) {
	if !l.Shared() {
		return nil
	}
	for _, s := range l.sections {
		g := s.last()
		dead := g.died && g.Lease > 0 && g.freed == 0
		for _, op := range l.refusals() {
			overdue := l.RefusedFrom(op)-l.mayLastUntil(g) > l.bound()
			if dead && overdue && !l.mayLackRoom(op) {
				found = append(found, violation(KeptForDead, op, s.first.Call-l.longest(), op.Ret))
			}
		}
	}
	return found
}

// mayLackRoom reports whether sections that the service may still count can explain a refusal.
func (l *Lock) mayLackRoom(op *history.Op) bool {
	inTheWay := 0
	for _, s := range l.sections {
		end := l.mayLastUntil(s.last())
		due := end + l.bound()
		if back := l.handbackOf(s); back != nil {
			due = back.due
		}
		if s.first.Call > op.Ret || due < l.RefusedFrom(op) {
			continue
		}
		if s.first.Process == op.Process && end >= op.Call {
			return true // a lock may refuse its own holder
		}
		inTheWay++
	}
	return inTheWay >= l.Permits()
}

// failedHolders has two rules of liveness for the first call of a holder that fails. Both apply only until the run has
// its first fault, apart from errors of a server. They leave out nested grants, which client and service may count differently.
func (l *Lock) failedHolders() (found []Violation) {
	for _, op := range l.Calls {
		g := l.lastGrant(op.Process, op.Call)
		if g == nil || !l.isFirstFailure(g, op) || l.AnsweredAt(op) >= l.CalmUntil() {
			continue
		}
		began := g.Call
		if g.Fresh() {
			began = l.earliest(g)
		}
		if l.holderRefused(g, op, began) {
			found = append(found, violation(HolderRefused, op, g.section.first.Call, l.AnsweredAt(op)))
		}
		if l.releaseThrows(g, op, began) {
			found = append(found, violation(ReleaseThrows, op, op.Call, l.AnsweredAt(op)))
		}
	}
	return found
}

// isFirstFailure reports whether a renewal, a check or a release has failed, with only good checks since a plain grant.
func (l *Lock) isFirstFailure(g *Grant, op *history.Op) bool {
	nested := g.Kind == history.KindAcquire && !g.Fresh()
	plain := !nested && !g.section.inner && !g.mixed
	other := slices.ContainsFunc(l.Calls, func(x *history.Op) bool {
		between := x.Process == g.Process && g.Call < x.Call && x.Call < op.Call
		return between && evidence.OnLock(x) && !(x.Kind == history.KindCheck && l.Worked(x))
	})
	failed := evidence.OnLock(op) && op.Kind != history.KindAcquire && !l.Worked(op)
	return plain && failed && !other
}

// holderRefused reports whether the call failed in the first half of the lease. If another client has taken or
// released the lock meanwhile, other properties say what went wrong. If that kind of call has never worked, the adapter is wrong.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	A renew 2-3 ok lease=10
//	A renew 4-5 fail
func (l *Lock) holderRefused(g *Grant, op *history.Op, began int64) bool {
	end := l.AnsweredAt(op)
	meddled := slices.ContainsFunc(l.Calls, func(x *history.Op) bool {
		return x.Process != g.Process && evidence.MayChange(x, evidence.Span{From: began, To: end})
	})
	early := end-began < l.LeaseSince(g.Op, began)/2
	alive := l.ExitAfter(g.Process, g.section.first.Ret).Time > end
	undisturbed := alive && !meddled
	return early && undisturbed && l.WorkedBefore(op)
}

// releaseThrows reports whether a release overcame an error of the server, freed the lock, and still failed.
// Another client's grant within the lease shows that the lock was free.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	A release 2-6 unknown
//	error A 3-4
//	overcame A 7
//	B acquire 8-9 ok lease=10
func (l *Lock) releaseThrows(g *Grant, op *history.Op, began int64) bool {
	leaseEnd := began + l.LeaseSince(g.Op, began)
	takenOver := slices.ContainsFunc(l.Grants, func(next *Grant) bool {
		inLease := op.Call < next.Ret && next.Ret < leaseEnd
		return next.Fresh() && next.Process != g.Process && inLease
	})
	failedInLease := op.Kind == history.KindRelease && l.AnsweredAt(op) < leaseEnd
	return failedInLease && takenOver && l.OvercameError(op)
}

// hangs is a rule of liveness. A call has no answer 15 s after its own limit, or after two leases if that is longer.
//
//	watched lease=5
//	A acquire 0-1 ok lease=5
//	A release 2-? unknown
//	hang A 20
func (l *Lock) hangs() (found []Violation) {
	limit := evidence.HangLimit(l.Requested)
	for _, call := range l.OpenCalls() {
		if call.Op.Key == l.Key && call.StillAt-call.Due >= limit {
			found = append(found, violation(CallHangs, call.Op, call.StillAt-limit+1, call.StillAt-1))
		}
	}
	return found
}
