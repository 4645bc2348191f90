package replicas

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// fewestTries lets a pool notice its dead connections.
const fewestTries = 4

// client is the sender of a request that a fault has interrupted.
type client struct {
	*story
	try   *flight   // the latest attempt
	idle  bool      // the latest attempt was a retry, and changed no data
	began time.Time // the start of the retries, plus the time spent on the invariant
}

// retryInterrupted does what a client does after a fault. It sends the interrupted request to the second copy, on the
// data as it is, until the request succeeds or the program has had its lease. It checks the invariant,
// and sets t.Stuck if every retry fails.
func (t *story) retryInterrupted() {
	c := &client{story: t, try: t.flights[0], began: time.Now()}
	if last := t.last(); t.isRetry(last.Index, last.Sent) {
		c.try = last // the moves have sent the first retry
	}
	left := t.oracle.Leftover(&t.Story)
	var waited time.Duration // from c.began to the start of the latest attempt
	for tries := 0; !t.failed() && !c.recovered(); tries++ {
		if (tries >= fewestTries || waited > longestDelay) && waited > c.patience(left) {
			c.giveUp(left, waited)
			return
		}
		sleep.For(t.ctx, min(waited/2, second/2))
		waited = time.Since(c.began)
		c.retry()
	}
	if left.StampedLock && left.Lease == 0 {
		t.checkLeaseIsKnown(time.Since(c.began))
	}
}

// isRetry reports whether a request at some time repeats one that a fault has made fail.
func (t *story) isRetry(i int, sent int64) bool {
	if !t.Interrupted || !t.flights[0].landed() {
		return false
	}
	first := t.flights[0]
	return first.Outcome != servicelog.Done && first.Index == i && first.Answered < sent
}

func (c *client) succeeded() bool { return c.try.Outcome == servicelog.Done }

func (c *client) endsLikeSerialRun() bool {
	switch {
	case c.succeeded():
		return c.log.Explained()
	case c.try == c.flights[0]:
		return false
	case c.try.Outcome == servicelog.Refused && c.try.sent.HasOwnValues() && c.log.TookPlace(0): // no serial run has repeated a key
		return true
	}
	return c.log.TookPlace(len(c.flights) - 1)
}

func (c *client) recovered() bool {
	if !c.endsLikeSerialRun() {
		return false
	}
	asked := time.Now()
	c.runInvariant()
	c.began = c.began.Add(time.Since(asked))
	return !c.broken()
}

// retry sends the request unless it has succeeded, and reads the data. Leases that a server ends are ended early.
func (c *client) retry() {
	if c.succeeded() {
		c.observe()
		return
	}
	i, before, denied := c.try.Index, c.log.Rows, c.calls().During(c.try.Request.Request).WasDenied()
	if c.idle || !c.hasSerialRun(i) { // serial runs have only a few requests, so this attempt replaces the last one
		c.flights = c.flights[:len(c.flights)-1]
	}
	unreleased := c.model.Unreleased(c.Calls)
	c.undo(func(x contents.Change) bool { return c.model.Filter.Expiring(x) || denied && unreleased(x) })
	c.try = c.land(c.dispatch(i, c.flights[0].sent, c.b), c.hangLimit())
	c.try.Later, c.try.Ended, c.flights = true, c.traffic.Now(), append(c.flights, c.try)
	c.observe()
	c.idle = servicelog.Compare(before, c.log.Rows) == nil
}

func (c *client) giveUp(left oracle.Leftover, waited time.Duration) {
	if left.Lease > c.model.LongestLease() {
		c.needsLongerTimeout(left.Lease)
	}
	c.checkWork()
	c.hopeless = append(c.hopeless, left.Name)
	connects := c.outage == nil || c.try.Outcome != servicelog.Unknown // a client library may not find the new primary
	if !c.succeeded() && connects && (c.log.Explained() && !c.endsLikeSerialRun() || !c.log.IsUsual(c.try.Request.Request)) {
		c.Stuck = "the retry of the interrupted request still gets " + c.describe(c.try)
		if waited > second {
			c.Stuck = fmt.Sprintf("after %v, %s", waited.Round(time.Second), c.Stuck)
		}
	}
}

// patience returns how long the program gets to recover. A timer in a copy may mend the data too.
func (c *client) patience(left oracle.Leftover) time.Duration {
	lease := max(left.Lease, c.Config.TTL*3/2)
	switch {
	case left.Lease > c.model.LongestLease(), slices.Contains(c.hopeless, left.Name):
		return lateWork
	case left.Swept, !c.succeeded() && (left.StampedLock || left.StampedRow):
		lease = cmp.Or(lease, c.Config.Timeout)
	}
	return lease + second + 2*c.model.Late.Quiet
}

// checkLeaseIsKnown ends the test if a lock was free only after a wait. No story has outlasted such a lease.
func (t *story) checkLeaseIsKnown(waited time.Duration) {
	if t.Config.TTL == 0 && waited > second+10*t.model.Requests[t.flights[0].Index].Took+fewestTries*t.model.Late.Quiet {
		t.doubt("the lock has a lease that lockcheck cannot read: it was free only %v after the fault. State the lease with --ttl", waited.Round(time.Second))
	}
}
