package replicas

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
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
		t.watch.Await(second+5*t.model.Requests[0].Took, func() bool {
			return !slices.ContainsFunc(t.pending(), func(f *flight) bool { return !f.arrived.Load() && (t.Config.IsService() || !t.watch.Holds(f.Copy)) })
		})
		t.watch.Settle(moment)
	} else if !t.Interrupted {
		t.takeTurns()
	}
	t.resume()
	t.traffic.Release(Second)
	if t.Interrupted {
		t.finishInterrupted()
	}
	if limit := t.hangLimit() * time.Duration(max(1, len(t.flights)/2)); !t.watch.Await(limit, func() bool { return len(t.pending()) == 0 }) {
		t.Stuck = fmt.Sprintf(t.Config.Kind.Reword("a request still waited after %v, although nothing held it back"), limit.Round(time.Second))
		t.hopeless = append(t.hopeless, t.hang())
	}
	for _, f := range t.flights {
		f.abandon()
	}
	t.awaitLateWork(t.flights...)
	t.finishWork()
	for _, f := range t.flights {
		f.Ended = cmp.Or(f.Ended, t.traffic.Now())
	}
	if t.gathers {
		t.fail(t.data.Prolong(t.ctx, 0))
	}
}

// hang returns the key under which session.hopeless remembers that the story's first request has hung.
func (t *story) hang() string { return fmt.Sprint("hang ", t.flights[0].Index, t.Interrupted) }

// hangLimit is bound without its margin, if a fault on this request has led to a hang before. A wrong guess
// then only repeats that finding.
func (t *story) hangLimit() time.Duration {
	if t.Interrupted && slices.Contains(t.hopeless, t.hang()) {
		return t.model.Bound() - t.model.Margin() + second
	}
	return t.model.Bound()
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
		if other := both[1-i]; t.watch.Holds(f.Copy) && !other.landed() {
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
	first, patience := t.flights[0], longestDelay+10*t.model.Requests[t.flights[0].Index].Took
	t.watch.Await(patience, func() bool { return len(t.pending()) < 2 })
	for _, f := range t.pending() {
		r := t.watched(f)
		r.Backoff = 0
		if t.watch.Follow(r, watch.Answered|hindered, patience); len(t.pending()) == 1 && !t.watch.Await(t.model.Late.Quiet, f.landed) && t.traffic.Activity(f.Copy, 0).Denied {
			t.endLeases()
		}
	}
	if !t.watch.Await(patience, first.landed) && !t.failed() {
		first.abandon()
		t.retire(t.Config.Kind.Reword("its request got no answer"))
		t.endLeases()
	}
}

// retire kills the first copy, which has not recovered from a fault.
func (t *story) retire(why string) {
	if t.fault() != Terminate && t.fault() != Kill {
		t.Remarks = append(t.Remarks, t.rig.Hide(fmt.Sprintf("a copy had to be started again after a fault (%s): %s", t.fault(), why)))
	}
	t.fail(t.a.Stop())
}

// end reads the data, lets an interrupted request recover, checks the invariant, and tries a later request.
// After a fault on the servers, the data cannot be restored for that request.
func (service) end(t *story) {
	resumed := t.traffic.Now()
	t.finish()
	finished := t.Stuck == ""
	if finished {
		t.do(t.noteFailures)
	}
	if t.outlasts() && t.flights[0].Outcome == servicelog.Unknown && !t.hadSuccess() { // the fault made all requests fail, so a client would retry
		t.Interrupted = true
	}
	if t.observe(); !t.failed() && !t.log.Unfinished() && !t.log.Explained() {
		t.watch.Settle(lateWork + 2*t.model.Late.Quiet)
		t.drain(shift{enough: func() bool { return false }, rest: func() { t.watch.Settle(lateWork + 2*t.workQuiet()) }})
		t.observe()
	}
	if x := t.a.Process(); x != nil && t.fault() != "" && (!t.a.Runs() || t.fault() == Terminate) {
		t.retire("it ended: " + x.Said.LastWords())
	}
	if finished {
		t.do(t.completeOutcome)
	}
	if t.outage != nil {
		answered := t.log.Calls.Of(Second).Where(func(c *servicelog.Call) bool { return c.Sent < resumed && c.Answered != 0 && !c.Failed })
		if len(answered) == 0 && t.log.Explained() {
			t.fail(oracle.Missed("%s reached no server after the %s", Second, t.outage.Kind))
		}
		t.Judged, t.TriedLater = finished, t.Stuck != ""
		return
	}
	if t.had(servicelog.Crashes) { // the crash may have left locks, and may have ended both copies
		t.Judged = finished
		return
	}
	triesLater := !finished || !t.Config.Records() && !t.model.Backlog.AwaitsPolls() || !t.leftNothing()
	if finished && triesLater {
		t.do(t.findPooledLock, t.tryLater)
	}
	if t.Stuck != "" { // the next story needs copies without locks
		t.fail(errors.Join(t.a.Stop(), t.b.Stop()))
		t.spent = t.Config.Pooled()
	} else if t.compile(); !t.log.Explained() {
		t.do(func() { t.repeatSerially(2) })
	}
	t.Judged, t.TriedLater = finished, triesLater
}

// completeOutcome adds the retry of an interrupted request, and the invariant. A retry may overwrite damage, so the
// data of a request that has made all its writes is judged first.
func (t *story) completeOutcome() {
	if !t.log.Unfinished() {
		if t.checkWork(); !t.Interrupted || t.broken() || !t.log.Explained() || t.flights[0].Outcome == servicelog.Done {
			return
		}
	}
	t.retryInterrupted()
}

func (t *story) hadSuccess() bool {
	return slices.ContainsFunc(t.flights, func(f *flight) bool { return f.Outcome == servicelog.Done })
}

// checkWork runs the invariant, unless all requests have done nothing. An invariant may expect the effect of one.
func (t *story) checkWork() {
	if len(t.log.Rows) > 0 || t.hadSuccess() {
		t.runInvariant()
	}
}

// repeatSerially makes the serial run of the story's requests again before the story counts as a failure, and then
// that of the reverse order if times is 2.
func (t *story) repeatSerially(times int) {
	const lately = 20 * time.Second // the search for a window fails a dozen stories in a row
	order := t.order()
	if t.Config.Records() && len(order) == 2 {
		if time.Since(t.repeated) < lately {
			return
		}
		if t.repeated = time.Now(); order[0] == order[1] {
			times = 1
		}
	}
	for range times {
		t.restore(everything)
		for _, run := range t.inTurn(t.b, order...) {
			t.learn(learn.Repeat{Run: run})
		}
		slices.Reverse(order)
	}
}

// tryLater restores the data, but leaves the locks. After a fault, it ends those with a lease. Then a request
// must do on each copy what it does alone. That also shows that the serial runs are still a model.
func (t *story) tryLater() {
	faulted := t.fault() != ""
	for _, to := range []*replica{t.b, t.a} {
		if t.Stuck != "" || t.failed() || to.Process() == nil {
			return
		}
		switch f, locked := t.later(to); {
		case errors.Is(t.err, contents.ErrLocked):
			t.err, t.Stuck = nil, contents.ErrLocked.Error()
		case t.failed():
		case f.Outcome == servicelog.Done && !locked && t.skipsWork():
		case f.Outcome == servicelog.Done && !locked:
			t.learn(learn.Repeat{Run: t.snapshot(f)})
		case to == t.a && faulted:
			t.retire("a later request gets " + t.describe(f))
		case locked || f.Outcome == servicelog.Unknown:
			t.Stuck = "with the data as at the start, a later request does not do its work, and gets " + t.describe(f)
		default:
			t.failsAfterRestore(f)
		}
	}
}

// skipsWork reports whether a later request does without its queued work. That would cost a further poll, and a story
// that has not disturbed the work cannot have left its locks behind.
func (t *story) skipsWork() bool {
	return t.model.Backlog.AwaitsPolls() && !t.holdsWork && !t.has(Work)
}

// later sends the story's first request until it does its work. A pool may need a try to notice a dead
// connection. locked means that a lock has kept out the last try.
func (t *story) later(to *replica) (f *flight, locked bool) {
	i, began, patience := t.flights[0].Index, time.Now(), time.Duration(0)
	for try := 1; ; try++ {
		left, unknownLease := false, t.model.Unreadable && t.Interrupted
		t.restoreFor([]*replica{to}, func(c contents.Change) bool {
			lock := t.model.Filter.Leftover(c)
			stays := lock != normalize.NoLock && (lock != normalize.Leased || t.fault() == "")
			left, unknownLease = left || stays, unknownLease || lock == normalize.Stamped && t.Interrupted
			return !stays
		})
		if f = t.dispatch(i, t.sender.requests[i], to); t.skipsWork() {
			t.await(f, t.model.Bound())
		} else {
			t.land(f, t.model.Bound())
		}
		worked := t.model.Worked(f.Request, t.changes())
		if locked = !worked && (left || unknownLease || len(t.calls().With(servicelog.Denied)) > 0); locked {
			patience = second
		}
		if unknownLease && to == t.b {
			patience = cmp.Or(t.Config.TTL*3/2, t.Config.Timeout) + second
		}
		waited := time.Since(began)
		if worked && unknownLease {
			t.checkLeaseIsKnown(waited)
		}
		if worked || t.failed() || (try >= fewestTries || waited > longestDelay) && waited > patience {
			return f, locked
		}
		sleep.For(t.ctx, min(waited, second/2))
	}
}
