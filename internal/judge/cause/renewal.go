package cause

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the flaws in how a holder keeps its lock, and learns that it has lost it.

const (
	stopRenewing     = "Stop the renewals when the lock is released, and wait for the last one."
	cleanUpAcquire   = "When an acquire fails or gives up, stop its renewals, and remove what it may have left on the server."
	renewOwn         = "Extend the lease only if the lock still has your value, in one atomic step, and never create it again."
	heedRefusal      = "End the hold as soon as a renewal is refused, and report that to the caller."
	renewOften       = "Renew several times within each lease, from the grant until the release, and try again after an error."
	localDeadline    = "Keep a deadline on the client: end the hold a little before a lease has passed since the request of the last confirmed grant or renewal."
	countFromRequest = "Measure the lease from the time of the request, and ignore a grant that comes too late."
	keepFencing      = "Keep sending the fencing token with each write, and keep rejecting old tokens: that saved the data here."
	fencing          = "Send a fencing token, a number that rises with each grant, with every read and write, and have the data reject older ones. A longer lease only makes this rarer."
)

// idleRenewal returns the operation after which a client that neither held nor wanted the lock went on
// renewing it, and that renewal.
func (e *evidence) idleRenewal(after func(*history.Op) bool) (*history.Op, *call) {
	if len(e.calls) == 0 {
		return nil, nil
	}
	for _, op := range slices.Backward(latest(e.ops(after))) {
		node, until := e.node(e.name(op)), e.First
		answered := e.h.AnsweredAt(op)
		for _, next := range e.ops(func(next *history.Op) bool {
			return next.Kind == history.KindAcquire && next.Call > op.Call && e.node(e.name(next)) == node
		}) {
			until = min(until, next.Call)
		}
		renewals := e.calls.of(node).where(func(c *call) bool {
			whileIdle := c.op == nil && c.Sent > answered && c.Sent < until
			accepted := c.Answered != 0 && !c.refused()
			return whileIdle && accepted && c.Any(effect.Takes|effect.Extends)
		})
		if len(renewals) > 0 && !e.holdsAt(e.name(op), answered) {
			return op, renewals[0]
		}
	}
	return nil, nil
}

// renewsAfterRelease applies if a client wrote the lock again after it had released it.
func renewsAfterRelease(e *evidence) *finding {
	op, renewal := e.idleRenewal(func(op *history.Op) bool { return op.Kind == history.KindRelease && op.Outcome != history.Unknown })
	if op == nil || renewal.key != e.key || renewal.Outcome != effect.Yes || !e.stuck() && !renewal.Any(effect.Takes) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s went on sending %v after its release.", e.name(op), renewal),
		repair: stopRenewing, harmful: calls{renewal}, context: calls{e.during(op).last(does(effect.Deletes))},
	}
}

// renewsAfterFailedAcquire applies if an acquire that failed had written to the server, and its client renews that.
func renewsAfterFailedAcquire(e *evidence) *finding {
	if !e.stuck() {
		return nil
	}
	left := func(op *history.Op) *call {
		if c := e.during(op).last(does(effect.Takes | effect.Deletes | effect.Opaque)); c != nil && did(effect.Takes)(c) {
			return c
		}
		return nil
	}
	op, renewal := e.idleRenewal(func(op *history.Op) bool {
		return op.Kind == history.KindAcquire && op.Outcome != history.Done && left(op) != nil
	})
	if op == nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s reported that its acquire had failed, but its %v had taken effect, and it went on sending %v.", e.name(op), left(op), renewal),
		repair: cleanUpAcquire, harmful: calls{renewal}, context: calls{left(op)},
	}
}

// renewedBlindly applies if a former holder renewed without a condition, after another client had got the lock.
func renewedBlindly(e *evidence) *finding {
	if e.shared || e.Name == checker.Token {
		return nil
	}
	for _, took := range latest(e.calls.between(0, e.First).where(func(c *call) bool { return did(effect.Takes)(c) && c.in(history.KindAcquire) })) {
		renewal := e.calls.between(took.at(), e.until()).first(func(c *call) bool {
			if !did(effect.Takes|effect.Extends)(c) || c.Any(effect.Guarded) || c.in(history.KindAcquire) || c.Node == took.Node || c.key != e.key || !c.touches(took) {
				return false
			}
			own := e.calls.of(c.Node).between(took.at(), c.at())
			return !own.some(func(x *call) bool { return x.in(history.KindAcquire) || x.Any(effect.Reads) })
		})
		if renewal == nil || e.Name != checker.Liveness && !slices.ContainsFunc(e.holds, func(h *hold) bool { return h.Process == renewal.Client }) {
			continue
		}
		if look := e.calls.of(renewal.Node).between(0, renewal.Sent).last(func(*call) bool { return true }); look != nil && look.Does == effect.Reads {
			continue // it has checked, and was overtaken
		}
		return &finding{
			cause:  fmt.Sprintf("%s's renewal %v succeeded although the lock had gone to %s.", renewal.Client, renewal, took.Client),
			repair: renewOwn, harmful: calls{renewal}, context: calls{took},
		}
	}
	return nil
}

// renewalRefused applies if the only server refused a renewal, and the client went on as the holder.
func renewalRefused(e *evidence) *finding {
	for _, h := range e.holds {
		renewals := e.calls.of(e.node(h.Process)).between(h.op.Call, min(h.To, e.until())).where(func(c *call) bool {
			return c.Any(effect.Extends) && !c.in(history.KindAcquire) && !c.in(history.KindRelease)
		})
		refused := renewals.first(func(c *call) bool {
			confirmed := c.in(history.KindRenew) && c.op.Outcome == history.Done && !e.during(c.op).some(did(effect.Extends|effect.Takes))
			lingered := min(h.To, e.last)-c.at() > e.lease() && !e.admitsLoss(h, c.at())
			wentOn := h == e.culprit() && (e.Cause == checker.UnnoticedLoss || lingered)
			silent := c.Any(effect.Script) && c.Answer == "nil" && !renewals.some(did(effect.Extends)) // it may never return anything
			return c.Outcome == effect.No && !silent && (confirmed || wentOn)
		})
		if refused != nil && len(renewals.lastByServer()) == 1 {
			return &finding{
				cause:  fmt.Sprintf("The server answered %s's renewal %v with %s, and %[1]s went on as the holder.", h.Process, refused, refused.Answer),
				repair: heedRefusal, harmful: calls{refused},
			}
		}
	}
	return nil
}

// admitsLoss reports whether a holder denied having the lock when it was first asked after t.
func (e *evidence) admitsLoss(h *hold, t int64) bool {
	for _, op := range e.h.Ops {
		asked := op.Kind == history.KindCheck && op.Process == h.op.Process && op.Key == e.key
		if asked && op.Call > t {
			return op.Outcome == history.Done && op.Value >= 0 && e.h.Values[op.Value] == "false"
		}
	}
	return false
}

// noLocalDeadline applies if a client that was awake went on as the holder after its lease, or after the
// timeout of its session.
func noLocalDeadline(e *evidence) *finding {
	h := e.culprit()
	if h == nil || !e.causeIs(checker.UnnoticedLoss, checker.OutlivedLease, checker.LostSession, checker.HeldWhileCut) ||
		e.fault(h.op.Call, e.First, e.on(h.Process, "pause", "cpu", "clock")) != nil {
		return nil
	}
	cut := e.cutOff(h)
	if cut == nil {
		if e.Cause == checker.OutlivedLease && e.fault(0, e.First, e.onServers) == nil {
			return &finding{repair: localDeadline}
		}
		return nil
	}
	last := e.calls.of(e.node(h.Process)).between(h.op.Call, min(cut.To, e.First)).last(func(c *call) bool {
		return c.KeptSession || did(effect.Takes|effect.Extends)(c)
	})
	confirmed := h.op.Call
	if last != nil {
		confirmed = last.Sent
	}
	var end string
	switch lease := e.h.Terms[h.op.Term].TTL; {
	case e.Cause == checker.OutlivedLease, lease > 0 && confirmed+lease <= e.First:
		end = "that lease ended"
	case lease == 0 && e.timedOut(h, cut):
		end = "the server gave up on it"
	default:
		return nil
	}
	f := &finding{repair: localDeadline}
	if last != nil {
		f.cause = fmt.Sprintf("%s was partitioned after its %v, and did not stop when %s.", h.Process, last, end)
		f.context = calls{last}
	}
	return f
}

// cutOff returns the fault that may have kept a holder from the servers, or nil. A partition can cut other links.
func (e *evidence) cutOff(h *hold) *verdict.Fault {
	return e.fault(h.From, e.First, func(f verdict.Fault) bool {
		served := func(c *call) bool { return c.Sent > f.From+e.lease()/2 && c.Answered != 0 }
		since := e.calls.of(e.node(h.Process)).between(f.From, min(f.To, e.First)).lastByServer()
		return e.on(h.Process, "partition", "packets")(f) && (len(since) == 0 || len(since.where(served)) < len(since))
	})
}

// timedOut reports whether the servers ended a hold without a lease by a timer: they kept others waiting long after
// the cut, and neither its end nor another fault can have ended the holder's connection.
func (e *evidence) timedOut(h *hold, cut *verdict.Fault) bool {
	other := func(f verdict.Fault) bool {
		return f.From != cut.From && anyFault(f) && (e.onServers(f) || e.on(h.Process)(f))
	}
	long := e.lease() / 2
	keptOut := e.ops(func(op *history.Op) bool {
		return is(history.KindAcquire, history.Failed)(op) && op.Ret > cut.From+long && e.name(op) != h.Process ||
			is(history.KindAcquire, history.Done)(op) && op.Ret > max(op.Call, cut.From)+long
	})
	return long > 0 && len(keptOut) > 0 && cut.To > e.holds[len(e.holds)-1].From && e.fault(h.From, e.First, other) == nil
}

// neverRenewed applies if a client that promises to renew sent nothing for a whole lease.
func neverRenewed(e *evidence) *finding {
	h := e.culprit()
	if h == nil || e.Cause != checker.NotRenewed || len(e.all) == 0 {
		return nil
	}
	lease := e.h.Terms[h.op.Term].TTL
	renews := func(c *call) bool { return c.KeptSession || did(effect.Takes|effect.Extends|effect.Updates)(c) }
	if e.calls.of(e.node(h.Process)).between(max(h.From, e.First-lease), e.First).some(renews) || h.took == nil {
		return nil
	}
	return &finding{repair: renewOften, context: calls{h.took}}
}

// lateGrant applies if a client accepted a grant whose lease had ended on the way.
func lateGrant(e *evidence) *finding {
	h := e.culprit()
	if h == nil {
		return nil
	}
	granting := cmp.Or(h.took, h.turn())
	if granting == nil {
		return nil
	}
	f := &finding{cause: fmt.Sprintf("%s accepted the grant %s after it had sent %v.", h.Process, millis(h.From-granting.Sent), granting), harmful: calls{granting}}
	switch {
	case e.causeIs(checker.LateAnswer, checker.ExpiredGrant):
	case e.Cause == checker.LeaseOver && granting.HasLease && h.From-granting.Sent > int64(granting.Lease):
		f.repair = countFromRequest
	default:
		return nil
	}
	return f
}

// needsFencing applies if a holder was frozen until its lease had ended, and gave the lock up soon after it woke.
// The client did all it could, so only a fencing token helps.
func needsFencing(e *evidence) *finding {
	if len(e.holds) == 0 || !e.causeIs(checker.OutlivedLease, checker.LeaseOver, checker.LostSession, checker.StaleWrite) {
		return nil
	}
	h := e.holds[0]
	freeze := e.fault(h.From, e.First, e.on(h.Process, "pause", "cpu"))
	switch {
	case freeze == nil, e.Cause != checker.StaleWrite && e.lease() > 0 && min(h.To, e.last)-freeze.To > e.lease()/2:
		return nil
	case e.run.Story().DataSafe:
		return &finding{repair: keepFencing}
	}
	return &finding{repair: fencing}
}
