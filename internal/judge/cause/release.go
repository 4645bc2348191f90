package cause

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the flaws in how a lock is removed.

const (
	deleteOwn    = "Delete the lock only if it still has the random value of your own grant, in one atomic step."
	releaseOwn   = "Let the server check, in the same step that removes the lock, that it still belongs to the grant that is released."
	compareOwn   = "The condition of the release also fits the grants of others. Compare the stored value with the one that your own grant wrote."
	deleteAtOnce = "Check and delete in one atomic step: make the deletion depend on the value that you have read, in a script or in the WHERE clause."
	leaveAlone   = "Do not remove the lock of another client before its lease has ended. Leave the expiry to the server."
	keepApart    = "Free only the lock that is named. If a lock ends with its transaction, session or lease, give each lock its own."
	commitFirst  = "Commit the protected transaction before you release the lock."
)

// removedByOther applies if a client deleted the lock of a holder.
func removedByOther(e *evidence) *finding {
	if e.shared || e.Name == checker.Token || e.Name == checker.Liveness {
		return nil
	}
	for _, victim := range e.holds {
		if victim.took == nil {
			continue
		}
		// Only the first deletion can have hit this grant.
		gone := e.calls.between(victim.took.at(), e.freedBy()).first(func(c *call) bool { return did(effect.Deletes)(c) && c.touches(victim.took) })
		if gone == nil || gone.Client == victim.Process || gone.op == nil || victim.Expiry > 0 && victim.Expiry < gone.Sent {
			continue
		}
		// A client that has written something since may have deleted that.
		if e.calls.of(gone.Node).between(victim.took.at(), gone.at()).some(did(effect.Takes | effect.Queues)) {
			continue
		}
		if repair, look := e.whyRemoved(gone, victim); repair != "" {
			return &finding{cause: removed(gone, victim), repair: repair, harmful: calls{gone}, context: calls{look, victim.took}}
		}
	}
	return nil
}

// whyRemoved returns the repair for a call that removed a lock, and the earlier call that shows why; "" if
// nothing does.
func (e *evidence) whyRemoved(gone *call, victim *hold) (repair string, earlier *call) {
	own := e.calls.of(gone.Node).between(0, gone.at()).last(does(effect.Takes))
	look := e.during(gone.op).between(0, gone.Sent).last(does(effect.Reads))
	clock := e.fault(0, gone.at(), e.on(gone.Client, "clock")) != nil || e.fault(0, gone.at(), e.on(victim.Process, "clock")) != nil
	switch unguarded := !gone.Any(effect.Guarded); {
	case !unguarded && look == nil && victim.sameValue(own):
		return randomValue, own
	case victim.took.Any(effect.Ephemeral) && gone.in(history.KindRelease): // ZooKeeper cannot compare a value
		return nodePerGrant, look
	case unguarded && look == nil:
		return deleteOwn, nil
	case unguarded && look.Sent < victim.took.at():
		return deleteAtOnce, look
	case e.Name == checker.Release && gone.in(history.KindRelease) && !gone.Any(effect.Session):
		return compareOwn, look
	case look == nil || !gone.in(history.KindAcquire):
		return "", nil
	case clock:
		return serverClock, look
	}
	return leaveAlone, look
}

// releasedLate applies if the release of a former holder succeeded during another client's lease, and then the lock
// was free. This needs no knowledge of what the requests mean.
func releasedLate(e *evidence) *finding {
	proved, until := e.Cause == checker.ForeignRelease, e.freedBy()
	otherReason := func(f verdict.Fault) bool { return e.onServers(f) || isClock(f) }
	if e.shared || !proved && (e.Cause != checker.GrantedTwice || !e.excludes() || e.fault(0, e.First, otherReason) != nil) {
		return nil
	}
	for _, victim := range e.holds {
		for _, op := range e.releasesDuring(victim, until) {
			sent := e.during(op).between(victim.op.Call, until).where(func(c *call) bool { return c.Any(effect.Deletes|effect.Opaque) && !c.refused() })
			if !proved { // a sequential node that a client deletes is its own
				sent = slices.DeleteFunc(sent, does(effect.Sequential))
			}
			// In an orderly handover, the answer to the release may come a moment after the next grant.
			late := len(sent) > 0 && sent[0].at() > victim.From && (sent[0].Sent > victim.From || sent[0].at()-sent[0].Sent > e.lease()/2)
			if proved && !slices.Contains(e.witnessed, op) || !proved && !late {
				continue
			}
			f := &finding{repair: releaseOwn, harmful: sent}
			if len(sent) == 1 {
				f.cause = removed(sent[0], victim)
			}
			return f
		}
	}
	return nil
}

// releasesDuring returns the successful releases that overlap a hold, by clients that had got the lock before it.
func (e *evidence) releasesDuring(h *hold, until int64) (all []*history.Op) {
	for i := 0; i < len(e.h.Ops) && len(all) < mostSuspects; i++ {
		op := &e.h.Ops[i]
		if op.Key != e.key || !is(history.KindRelease, history.Done)(op) || e.name(op) == h.Process || op.Ret < h.From || op.Call > min(until, h.To) {
			continue
		}
		grantedSince := func(x *history.Op) bool {
			return x.Process == op.Process && is(history.KindAcquire, history.Done)(x) && x.Ret > h.op.Call && x.Call < op.Call
		}
		if len(e.ops(grantedSince)) == 0 {
			all = append(all, op)
		}
	}
	return all
}

// freedBy returns the time by which a lock must have been removed to explain the violation.
func (e *evidence) freedBy() int64 {
	if _, later, ok := e.pair(); ok && e.Name != checker.Release {
		return later.From
	}
	return e.until()
}

func removed(by *call, victim *hold) string {
	return fmt.Sprintf("%s's %v removed %s's lock.", by.Client, by, victim.Process)
}

// removedByOldRelease applies if a holder repeated the request of an earlier release, which matched its new grant.
func removedByOldRelease(e *evidence) *finding {
	a, b, ok := e.overlap()
	if !ok || a.took == nil {
		return nil
	}
	own := e.calls.of(e.node(a.Process))
	gone := own.between(a.took.at(), b.From).first(func(c *call) bool {
		return did(effect.Deletes)(c) && c.touches(a.took) && !c.Any(effect.Takes|effect.Extends)
	})
	old := own.between(0, a.took.Sent).last(func(c *call) bool { return c.in(history.KindRelease) && c.sameBytes(gone) })
	if old == nil || old.op.Outcome == history.Done || gone.in(history.KindRelease) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s repeated the %v of an earlier release, which removed its new lock.", a.Process, gone),
		repair: randomValue, harmful: calls{gone}, context: calls{old, a.took},
	}
}

const rememberRelease = "Give each release an id, and let the server remember that id for as long as a delayed copy of the request can arrive."

// releasedTwice applies if a disturbed inner release sent its request again on another connection, and the server
// carried out both.
func releasedTwice(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || e.Cause != checker.InnerRelease {
		return nil
	}
	sent := e.calls.of(e.node(a.Process)).between(a.From, b.From).where(func(c *call) bool {
		carriedOut := c.Answered != 0 && c.Outcome != effect.Error
		return c.in(history.KindRelease) && c.Any(effect.Deletes) && carriedOut
	})
	for i, first := range sent {
		again := sent[i+1:].first(func(c *call) bool {
			same := c.op == first.op && c.Server == first.Server && c.Text == first.Text
			return same && c.Connection != first.Connection
		})
		if again != nil && e.fault(first.op.Call, again.Sent, e.on(a.Process)) != nil {
			return &finding{
				cause:  fmt.Sprintf("%s had no response to its %v, and sent it again. The server carried out both, so one release counted twice.", a.Process, first),
				repair: rememberRelease, harmful: calls{first, again},
			}
		}
	}
	return nil
}

// freedByInnerRelease shows the request behind what the checker has found.
func freedByInnerRelease(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || e.Cause != checker.InnerRelease {
		return nil
	}
	gone := e.calls.of(e.node(a.Process)).between(a.From, b.From).last(did(effect.Deletes))
	if gone == nil {
		return nil
	}
	return &finding{cause: fmt.Sprintf("%s's %v removed its lock at the inner release.", a.Process, gone), harmful: calls{gone}}
}

// freedWithOtherLock applies if the witness has an operation on another lock, and one of its requests may have
// freed this one.
func freedWithOtherLock(e *evidence) *finding {
	a, b, ok := e.overlap()
	i := slices.IndexFunc(e.witnessed, func(op *history.Op) bool { return op.Key != e.key })
	if !ok || i < 0 {
		return nil
	}
	op := e.witnessed[i]
	gone := e.all.last(func(c *call) bool {
		return c.op == op && (c.Any(effect.Deletes|effect.Ends) || c.Any(effect.Opaque) && c.in(history.KindRelease))
	})
	if gone == nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s's %v was meant for the lock %q, and freed %s's lock %q too.", e.name(op), gone, e.h.Keys[op.Key], a.Process, e.Witness.Key),
		repair: keepApart, harmful: calls{gone}, context: calls{a.took, b.took},
	}
}

// committedAfterRelease applies if a client's write took effect after its release, in a run without faults.
func committedAfterRelease(e *evidence) *finding {
	if e.Name != checker.State && e.Name != checker.Fence || e.fault(0, history.Never, anyFault) != nil {
		return nil
	}
	for _, write := range latest(e.ops(is(history.KindWrite, history.Done))) {
		for _, applied := range e.h.Applied {
			releases := func(op *history.Op) bool {
				return op.Kind == history.KindRelease && op.Process == write.Process && write.Ret < op.Call && op.Ret < applied.Time
			}
			if applied.Op == write.Index && applied.Accepted && write.Ret < applied.Time && len(e.ops(releases)) > 0 {
				return &finding{cause: e.name(write) + "'s write took effect only after its release.", repair: commitFirst}
			}
		}
	}
	return nil
}
