package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file has the rules for a holder whose entry has disappeared from the servers, or whose main thread has ended.

// observationsOf returns the observations of one event.
func (c Client) observationsOf(event string) []*evidence.Observation {
	return slices.DeleteFunc(slices.Clone(c.Observations()), func(o *evidence.Observation) bool { return o.F != event })
}

// callsAfter returns the calls that a client makes on its lock after an eviction, up to its release. It stops before
// an acquire of that client, which may make a new entry, and at the end of its process.
func (c Client) callsAfter(eviction *evidence.Observation) (calls []*history.Op) {
	for i := range c.Ops {
		op := &c.Ops[i]
		own := op.Process == eviction.Client && evidence.OnLock(op) && c.Keys[op.Key] == eviction.Key
		if !own || op.Call < eviction.Time {
			continue
		}
		if op.Kind == history.KindAcquire || !c.Lives(op.Process, eviction.Time, op.Call) {
			break
		}
		calls = append(calls, op)
		if op.Kind == history.KindRelease {
			break
		}
	}
	return calls
}

// claimsAfterEviction has two rules of hold. The entry of a grant is gone from the servers, and a renewal still succeeds.
// It does not matter whether the renewal has made a new entry: another client may have had the lock in between.
//
//	watched lease=10 can=renew
//	A acquire 0-1 ok lease=10
//	evicted A 2
//	A renew 3-4 ok lease=10
//
// The same for a release, if the client promises to confirm its releases:
//
//	watched lease=10 can=confirms
//	A acquire 0-1 ok lease=10
//	evicted A 2
//	A release 3-4 ok
func (c Client) claimsAfterEviction() (found []Violation) {
	for _, o := range c.observationsOf(record.EvictedEvent) {
		for _, op := range c.callsAfter(o) {
			during := evidence.Span{From: o.Time, To: op.Ret}
			switch {
			case evidence.Granted(op):
				found = append(found, Violation{RenewedWhenGone, op, during, o})
			case evidence.Released(op) && c.Can(op.Process, evidence.CanConfirm):
				found = append(found, Violation{ReleasedWhenGone, op, during, o})
			}
		}
	}
	return found
}

// ReleasesUnconfirmed reports whether a release has succeeded after an eviction, without a promise against that.
func (c Client) ReleasesUnconfirmed() bool {
	return slices.ContainsFunc(c.observationsOf(record.EvictedEvent), func(o *evidence.Observation) bool {
		return !c.Can(o.Client, evidence.CanConfirm) && slices.ContainsFunc(c.callsAfter(o), evidence.Released)
	})
}

// recreations is a rule of hold. A library brings the entry of a grant back in the background, and has not told its
// holder of the loss.
//
//	watched lease=10 can=keepalive
//	A acquire 0-1 ok lease=10
//	evicted A 2
//	recreated A 12
func (c Client) recreations() (found []Violation) {
	last := map[int32]*evidence.Observation{} // eviction, by client
	for _, o := range c.Observations() {
		switch eviction := last[o.Client]; {
		case o.F == record.EvictedEvent:
			last[o.Client] = o
		case o.F == record.RecreatedEvent && eviction != nil && !c.toldOf(eviction, o.Time):
			found = append(found, observed(Recreated, o, eviction.Time))
		}
	}
	return found
}

// toldOf reports whether a client has had news of its loss between an eviction and some time.
func (c Client) toldOf(eviction *evidence.Observation, until int64) bool {
	byNotice := slices.ContainsFunc(c.Notices, func(n history.Notice) bool {
		own := n.Process == eviction.Client && c.Keys[n.Key] == eviction.Key
		return own && c.lastAcquire(eviction) < n.Time && n.Time <= until // a watch may be quicker than lockcheck's note
	})
	return byNotice || slices.ContainsFunc(c.callsAfter(eviction), func(op *history.Op) bool { return c.ReportsLoss(op) && op.Ret <= until })
}

// lastAcquire returns when the client of an observation last asked for its lock before, or 0.
func (c Client) lastAcquire(o *evidence.Observation) (call int64) {
	for i := range c.Ops {
		op := &c.Ops[i]
		asksForLock := op.Kind == history.KindAcquire && op.Process == o.Client && c.Keys[op.Key] == o.Key
		if asksForLock && op.Call < o.Time {
			call = op.Call
		}
	}
	return call
}

// survivors is a rule of liveness. The main thread of a holder has ended, and its process lives on, although that of a
// client without a lock has ended with its main thread. The lock is still refused more than the bound after that.
//
//	watched lease=10 can=keepalive
//	A acquire 0-1 ok lease=10
//	endmain A 2-32
//	B acquire 29-30 fail
//	liveson A 31 stayed=25
func (c Client) survivors() (found []Violation) {
	for _, o := range c.observationsOf(record.LivesOnEvent) {
		since := o.Time - o.Mishap.Stayed
		for i := range slices.Backward(c.Ops) {
			op := &c.Ops[i]
			refused := op.Kind == history.KindAcquire && c.Keys[op.Key] == o.Key && c.Refused(op)
			if refused && op.Ret <= o.Time && op.Call-since > c.BoundFor(c.Longest(0)) {
				found = append(found, Violation{OutlivesProgram, op, evidence.Span{From: since, To: op.Ret}, o})
				break
			}
		}
	}
	return found
}
