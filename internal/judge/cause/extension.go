package cause

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the renewals that do not give the lease which they report.

const (
	extendOnly   = "Let a renewal only set a new expiry. It must never delete the lock, not even to create it again."
	extendReally = "Let each renewal set the expiry of the lock itself on the server, to a whole lease from now. Report success only if the server confirms that."
)

// removedByRenewal applies if a holder lost its lock to a deletion that its own renewal had sent.
func removedByRenewal(e *evidence) *finding {
	if e.Name == checker.Token || e.Name == checker.Liveness && e.Cause != checker.HolderRefused {
		return nil
	}
	for _, h := range e.holds {
		own := e.calls.of(e.node(h.Process)).between(0, min(h.To, e.freedBy()))
		took := own.last(func(c *call) bool { return did(effect.Takes)(c) && c.in(history.KindAcquire) })
		if took == nil {
			continue
		}
		since := own.between(took.at(), history.Never)
		gone := since.last(func(c *call) bool { return c.removes(took) && !c.refused() && c.Answered != 0 })
		byRenewal := gone != nil && gone.in(history.KindRenew) && gone.op.Outcome == history.Done
		if !byRenewal || gone.Any(effect.Takes) {
			continue
		}
		restored := since.between(gone.at(), history.Never).some(did(effect.Takes | effect.Extends))
		// A script may delete in one branch and extend in another. Only a loss within the old lease tells which it did.
		ambiguous := gone.Any(effect.Extends) && e.freedBy() >= took.Sent+e.lease()
		if restored || ambiguous {
			continue
		}
		return &finding{
			cause:  fmt.Sprintf("%s's renewal sent %v, which removed its own lock, and reported success.", h.Process, gone),
			repair: extendOnly, harmful: calls{gone}, context: calls{took},
		}
	}
	return nil
}

// renewedNothing applies if a lock went to another client within the lease of a renewal, at a time when it
// would have expired without that renewal, and if nothing else can have removed it.
func renewedNothing(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || !e.causeIs(checker.GrantedTwice, checker.TooMany, checker.WriterShared) || !e.excludes() {
		return nil
	}
	confirmed := func(kind history.Kind) []*history.Op {
		return e.ops(func(op *history.Op) bool {
			return op.Process == a.op.Process && is(kind, history.Done)(op) && op.Ret < b.From
		})
	}
	grants := confirmed(history.KindAcquire)
	renewals := confirmed(history.KindRenew)
	if len(grants) == 0 || len(renewals) == 0 {
		return nil
	}
	grant := grants[len(grants)-1]
	renewal := renewals[len(renewals)-1]
	promised := e.h.Terms[renewal.Term].TTL
	if renewal.Call < grant.Ret || b.From >= renewal.Ret+promised || e.mayBeRemoved(grant, b) {
		return nil
	}
	sent := e.during(renewal)
	f := &finding{repair: extendReally, harmful: sent, context: calls{e.during(grant).last(did(effect.Takes)), b.took}}
	asked := sent.last(did(effect.Takes | effect.Extends))
	tooShort := asked != nil && asked.HasLease && asked.Sent+int64(asked.Lease) <= b.From
	switch {
	case tooShort:
		f.repair = fullLease
		f.cause = fmt.Sprintf("%s's renewal %v set a lease of only %s, and reported a longer one.", a.Process, asked, millis(int64(asked.Lease)))
	case b.From < grant.Call+e.h.Terms[grant.Term].TTL: // the first lease was broken too
		return nil
	case len(sent) > 0:
		f.cause = fmt.Sprintf("%s's renewal %v reported success, but did not extend the lease.", a.Process, sent[len(sent)-1])
	case len(e.during(grant)) > 0:
		f.cause = a.Process + "'s renewal reported success, but sent nothing to the servers."
	default:
		f.cause = a.Process + "'s renewal reported success, but did not extend the lease."
	}
	return f
}

// mayBeRemoved reports whether a fault or a client may have ended a grant before a later hold began.
func (e *evidence) mayBeRemoved(grant *history.Op, later *hold) bool {
	endsLeases := func(f verdict.Fault) bool { return e.onServers(f) || isClock(f) }
	if e.fault(grant.Call, later.From, endsLeases) != nil {
		return true
	}
	if took := e.during(grant).last(did(effect.Takes)); took != nil {
		return e.calls.between(took.at(), later.From).some(func(c *call) bool { return c.removes(took) && !c.refused() })
	}
	releases := e.ops(func(op *history.Op) bool { return op.Kind == history.KindRelease && op.Outcome != history.Failed })
	return slices.ContainsFunc(releases, func(op *history.Op) bool { return op.Ret > grant.Ret })
}
