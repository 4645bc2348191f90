package replicas

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

func (t *story) pending() []*flight {
	return slices.DeleteFunc(slices.Clone(t.flights), (*flight).landed)
}

// finish lets all calls go on, and waits until the copies have finished all requests.
func (t *story) finish() {
	if t.gathers {
		t.await(second+5*t.Requests[0].took, func() bool {
			return !slices.ContainsFunc(t.pending(), func(f *flight) bool { return !f.arrived.Load() && (t.config.IsService() || !t.holds(f.Copy)) })
		})
		t.settle(moment)
	} else if !t.interrupted {
		t.takeTurns()
	}
	t.resume()
	t.traffic.Release(Second)
	if t.interrupted {
		t.finishInterrupted()
	}
	if limit := t.bound() * time.Duration(max(1, len(t.flights)/2)); !t.await(limit, func() bool { return len(t.pending()) == 0 }) {
		t.stuck = fmt.Sprintf(t.config.Kind.Reword("a request still waited after %v, although nothing held it back"), limit.Round(time.Second))
	}
	for _, f := range t.flights {
		f.abandon()
	}
	t.settle(t.quiet)
	for _, f := range t.flights {
		f.Ended = cmp.Or(f.Ended, t.traffic.Now())
	}
	if t.gathers {
		t.fail(t.data.Prolong(t.ctx, 0))
	}
}

// takeTurns lets each request that is held back go on alone, until it is answered or blocked. If both copies
// went on at once, chance would order their calls: a story would fail for a race that its moves do not describe,
// and its replay would pass.
func (t *story) takeTurns() {
	both := t.pending()
	if len(both) != 2 || both[0].to == both[1].to {
		return
	}
	for i, f := range both {
		if other := both[1-i]; t.holds(f.Copy) && !other.landed() {
			t.traffic.Hold(other.Copy, func(c *traffic.Call, reply bool) bool { return !reply && !c.Background })
			t.thaw()
			t.traffic.Release(f.Copy)
			t.follow(f, false)
		}
	}
}

// finishInterrupted ends the leases of a lock that nobody will release, so that no request waits for them.
// It kills the first copy if that hangs after the fault, which says nothing about its lock.
func (t *story) finishInterrupted() {
	first, patience := t.flights[0], longestDelay+10*t.Requests[t.flights[0].Index].took
	t.await(patience, func() bool { return len(t.pending()) < 2 })
	for _, f := range t.pending() {
		blocked := t.blocked(f)
		if t.await(patience, func() bool { return f.landed() || blocked() }); len(t.pending()) == 1 && !t.await(t.quiet, f.landed) && t.traffic.Activity(f.Copy, 0).Denied {
			t.endLeases()
		}
	}
	if !t.await(patience, first.landed) && !t.failed() {
		first.abandon()
		t.retire(t.config.Kind.Reword("its request got no answer"))
		t.endLeases()
	}
}

// retire kills the first copy, which has not recovered from a fault.
func (t *story) retire(why string) {
	if t.log.Fault() != Terminate && t.log.Fault() != Kill {
		record.Remark(t.stage.Events, t.hide(fmt.Sprintf("a copy had to be started again after a fault (%s): %s", t.log.Fault(), why)))
	}
	t.fail(t.a.stop())
}

// lateWork is how long a copy may be silent before it completes what it has begun.
const lateWork = 300 * time.Millisecond

// end reads the data, checks the invariant, and tries a later request. After a fault on the servers, the data
// cannot be restored for that request.
func (service) end(t *story) {
	resumed := t.traffic.Now()
	t.finish()
	t.changed, t.calls = t.changes(), t.traffic.Calls()
	if t.compile(); !t.failed() && !t.log.Unfinished() && !t.log.Explained() {
		t.settle(lateWork + 2*t.quiet)
		t.changed, t.calls = t.changes(), t.traffic.Calls()
	}
	finished := t.stuck == ""
	if finished && (len(t.log.Rows) > 0 || slices.ContainsFunc(t.flights, func(f *flight) bool { return f.Outcome == servicelog.Done })) {
		t.runInvariant()
	}
	if t.outage != nil {
		answered := t.calls.Of(Second).Where(func(c *servicelog.Call) bool { return c.Sent < resumed && c.Answered != 0 && !c.Failed })
		if len(answered) == 0 && t.log.Explained() {
			t.doubt("%s: %s reached no server after the %s", Missed, Second, t.outage.Kind)
		}
		t.record(finished, !finished)
		return
	}
	if finished {
		t.do(t.findPooledLock, t.tryLater)
	}
	if t.stuck != "" { // the next story needs copies without locks
		t.fail(errors.Join(t.a.stop(), t.b.stop()))
		t.spent = t.config.Pooled()
	} else if t.compile(); !t.log.Explained() {
		t.do(t.repeatSerially)
	}
	t.record(finished, true)
}

// repeatSerially makes the serial runs of the story's requests again before the story counts as a failure.
// Some noise shows only with time, such as a date.
func (t *story) repeatSerially() {
	order := sample{flights: t.flights}.order()
	for range 2 {
		t.restore(everything)
		for _, x := range t.inTurn(t.b, order...) {
			t.confirm(x)
		}
		if slices.Reverse(order); !t.config.IsService() {
			break
		}
	}
}

// tryLater restores the data, but leaves the locks. After a fault, it ends those with a lease. Then a request
// must do on each copy what it does alone. That also shows that the serial runs are still a model.
func (t *story) tryLater() {
	faulted := t.log.Fault() != ""
	if x := t.a.process.Load(); x != nil && faulted && (!t.a.runs() || t.log.Fault() == Terminate) {
		t.retire("it ended: " + x.Said.LastWords())
	}
	for _, to := range []*replica{t.b, t.a} {
		if t.stuck != "" || t.failed() || to.process.Load() == nil {
			return
		}
		switch f, locked := t.later(to); {
		case errors.Is(t.err, contents.ErrLocked):
			t.err, t.stuck = nil, contents.ErrLocked.Error()
		case t.failed():
		case f.Outcome == servicelog.Done && !locked:
			t.confirm(sample{[]*flight{f}, t.changes()})
		case to == t.a && faulted:
			t.retire("a later request gets " + t.describe(f))
		case locked || f.Outcome == servicelog.Unknown:
			t.stuck = "with the data as at the start, a later request does not do its work, and gets " + t.describe(f)
		default:
			t.failsAfterRestore(f.Index, f)
		}
	}
}

// later sends the story's first request until it does its work. A pool may need a try to notice a dead
// connection. locked means that a lock has kept out the last try.
func (t *story) later(to *replica) (f *flight, locked bool) {
	const fewestTries = 4
	i, began, patience := t.flights[0].Index, time.Now(), time.Duration(0)
	for try := 1; ; try++ {
		left, unknownLease := false, t.unreadable && t.interrupted
		t.restore(func(c contents.Change) bool {
			lock := t.filter.Leftover(c)
			stays := lock != outcome.NoLock && (lock != outcome.Leased || t.log.Fault() == "")
			left, unknownLease = left || stays, unknownLease || lock == outcome.Stamped && t.interrupted
			return !stays
		})
		f = t.send(t.requests[i], to, t.bound())
		f.Index = i
		worked := f.Outcome == servicelog.Done && (len(t.filter.Rows(t.changes())) > 0 || len(t.filter.Rows(t.sampleOf(i).changes)) == 0)
		if locked = !worked && (left || unknownLease || len(t.traffic.Calls().With(servicelog.Denied)) > 0); locked {
			patience = second
		}
		if unknownLease && to == t.b {
			patience = cmp.Or(t.config.TTL*3/2, t.config.Timeout) + second
		}
		waited := time.Since(began)
		if worked && unknownLease && t.config.TTL == 0 && waited > second+10*t.Requests[i].took {
			t.doubt("the lock has a lease that lockcheck cannot read: it was free only %v after the fault. State the lease with --ttl", waited.Round(time.Second))
		}
		if worked || t.failed() || (try >= fewestTries || waited > longestDelay) && waited > patience {
			return f, locked
		}
		sleep.For(t.ctx, min(waited, second/2))
	}
}
