package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/record"
)

// exceptions is a rule of the property errors. A call on a lock ends in an exception, and not in a grant or a refusal.
// If the client names no exception, only an acquire counts: the protocol tells clients to answer "unknown" when in
// doubt, and a library may leave it in doubt whether a release was refused. A holder's call rests on the time since
// its last grant or renewal, because a fault in that time may have cost it the lock.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	B acquire 2-3 unknown thrown=KeyError
func (c Client) exceptions() (found []Violation) {
	lastGrant := map[owner]*history.Op{}
	for i := range c.Ops {
		op := &c.Ops[i]
		if evidence.Granted(op) {
			lastGrant[owner{op.Process, op.Key}] = op
		}
		if op.Outcome != history.Unknown || !evidence.OnLock(op) {
			continue
		}
		answered := c.AnsweredAt(op)
		counts := op.Kind == history.KindAcquire || c.Thrown(op) != nil
		if !counts || answered == never || !c.Lives(op.Process, op.Call, answered) {
			continue
		}
		v := c.answered(Exception, op)
		if grant := lastGrant[owner{op.Process, op.Key}]; grant != nil && op.Kind != history.KindAcquire {
			v.Span.From = grant.Call
		}
		found = append(found, v)
	}
	return found
}

// crashes is a rule of the property errors. An exception ends a thread in the background of a client. It may have
// been on its way for a lease.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	threw A 4 thrown=KeyError
func (c Client) crashes() (found []Violation) {
	for _, o := range c.Observations() {
		if o.Crash != nil && o.Time < c.ClosedAt && !c.closing(o.Client, o.Time) {
			found = append(found, observed(ThreadCrash, o, o.Time-c.Requested))
		}
	}
	return found
}

// swallowedCancellations is a rule of the property errors. The caller of a call on a lock is cancelled, and the library
// neither throws the cancellation nor leaves it pending. The caller then works on, and whoever has cancelled it waits in
// vain. It does not matter what the call answers. The client's kit observes this, so no fault excuses it.
//
//	watched lease=10 can=cancel
//	A acquire 0-1 fail
//	swallowed A 1.1
func (c Client) swallowedCancellations() (found []Violation) {
	for _, o := range c.observationsOf(record.SwallowedEvent) {
		for i := range slices.Backward(c.Ops) {
			op := &c.Ops[i]
			if op.Process == o.Client && evidence.OnLock(op) && op.Call <= o.Time {
				found = append(found, Violation{Swallowed, op, evidence.Span{From: op.Call, To: o.Time}, o})
				break
			}
		}
	}
	return found
}

// dataRaces is a rule of the property errors. Two goroutines of a client use the same memory without synchronization,
// and one of them writes. Go's race detector observes this, so no fault excuses it.
//
//	watched lease=10
//	A acquire 0-1 ok lease=10
//	raced A 4
func (c Client) dataRaces() (found []Violation) {
	for _, o := range c.observationsOf(record.RaceEvent) {
		found = append(found, observed(DataRace, o, o.Time))
	}
	return found
}

// closing reports whether a client had been asked to shut down by t, and had not started again.
func (c Client) closing(client int32, t int64) (asked bool) {
	for _, e := range c.ExitsOf(client) {
		if e.Time <= t {
			asked = e.Asked
		}
	}
	return asked
}
