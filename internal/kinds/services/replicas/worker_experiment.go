package replicas

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// experiment gives items to one copy at a time. It uses both, so that their names in the data count as noise.
func (w *worker) experiment() {
	if w.Config.ByWork() && !w.knowsServers() {
		w.fail(learn.ErrGlobalLock)
	}
	w.do(func() { w.launchAlone("an item is queued") }, w.watchIdle, w.traceItem, w.Tried)
	w.do(func() { w.fail(w.a.Stop()) }, w.restoreItems, w.swap, func() { w.startIdle(w.a) }, func() { w.learn(learn.Joined{Run: w.snapshot()}) })
	w.traffic.MarkBackground(func(*servicelog.Call) bool { return true }) // there is no item, so a step among these calls was a timer
	w.do(func() { w.fail(w.data.Advance(w.ctx)) }, w.runItems, func() { w.prove() }, w.observeServers)
	if w.Config.ByWork() {
		w.do(w.findGlobalLock)
	}
}

// watchIdle watches what a copy does without items. It first lets the copy work off those of the set-up.
func (w *worker) watchIdle() {
	const span, mostLooks = 2 * second, 3
	w.traffic.MarkBackground(func(c *servicelog.Call) bool {
		return c.FoundNothing() && (c.Answered != 0 || c.Role == servicelog.Waits)
	})
	o := learn.NoItems{Started: w.traffic.Now()}
	o.Began = o.Started
	for look := 1; ; look++ {
		sleep.For(w.ctx, span)
		if look == mostLooks || !slices.ContainsFunc(w.changes(), func(c contents.Change) bool {
			return !c.Expires && (c.Old == nil || c.New == nil || look == 1 && !normalize.OnlyTimes(c))
		}) {
			break
		}
		w.api.Forget()
		w.fail(w.data.Mark(w.ctx))
		o.Began = w.traffic.Now()
	}
	w.watch.Await(lateWork, func() bool { return w.traffic.Activity(First, 0).Open == 0 }) // the answers count too
	calls := w.traffic.Calls(true)
	w.traffic.MarkBackground(func(c *servicelog.Call) bool { return o.IsPoll(c) || c.FoundNothing() })
	o.Ended = w.traffic.Now()
	o.Run = learn.Run{Calls: calls, State: w.state()}
	w.learn(o)
	w.site.findBypass(w.a)
	w.fail(w.data.Mark(w.ctx))
}

// traceItem takes the first item from call to call.
func (w *worker) traceItem() {
	w.api.Forget()
	w.traffic.Begin()
	w.restored = time.Now()
	w.traffic.Hold(First, func(c *traffic.Call, reply bool) bool { return !reply || c.Polled })
	w.mustRun("load", w.Config.Load)
	o := learn.FirstItem{Loaded: w.changes()}
	w.traffic.Hold(First, func(c *traffic.Call, reply bool) bool { return !c.Background && reply == c.Polled })
	for began, last, before := time.Now(), time.Now(), w.state(); time.Since(began) < w.Config.Timeout && w.a.Runs() && !w.failed(); {
		if !w.watch.Await(5*moment, func() bool { return w.watch.Holds(First) }) {
			if o.State, o.Calls = w.state(), w.traffic.Calls(true); len(o.Stops) > 0 && time.Since(last) > w.model.Worker.SilenceAfter(o) && !w.a.Runnable() {
				break
			}
			continue
		}
		c := w.traffic.Held(First)[0]
		if call := w.traffic.Read(c); !call.Background && call.Number <= mostTraced {
			w.watch.Settle(0)
			now := w.state()
			if !call.Polled { // a poll has had its effect already
				before = now
			}
			o.Stops, o.During = append(o.Stops, learn.Stop{Place: learn.PlaceOf(&call.Call), State: before}), append(o.During, now.Changes)
			before, last = now, time.Now()
		}
		w.traffic.Pass(c)
	}
	w.traffic.Release(First)
	w.do(func() { w.checkTaken(len(o.Stops) > 0) }, func() { w.prove() })
	o.Run = w.snapshot()
	w.checkInvariant("one item")
	w.learn(o)
}

// checkTaken ends the test unless the only copy has taken its item and still runs.
func (w *worker) checkTaken(taken bool) {
	if x := w.a.Process(); !w.a.Runs() {
		w.fail(fmt.Errorf("the worker ends without a second copy: %s. If it is a job, add --once", cmp.Or(x.Said.Describe(x.Err()), learn.Succeeded)))
	} else if w.site.findBypass(w.a); !taken {
		w.doubt("the worker took no item within %v after --load: let both use the same queue at {url}, and give each item its own id. If it polls rarely, raise --timeout", w.Config.Timeout)
	}
}

// runItem gives the only copy an item. ok is false if the load fails, or if the queue shows no item and
// the copy takes none within a limit.
func (w *worker) runItem(limit time.Duration) (_ learn.Run, ok bool) {
	w.traffic.Begin()
	if w.run("load", w.Config.Load) != "" {
		return learn.Run{State: w.state()}, false
	}
	loaded, queue := w.traffic.Now(), w.model.Worker.Queue
	taken := func() bool { return slices.ContainsFunc(w.calls(), w.isStep) || !w.a.Runs() }
	if !w.watch.Await(limit, taken) && (queue.Pending(w.changes()) == nil || !w.watch.Await(w.limit(0), taken)) {
		return w.snapshot(), false
	}
	w.lead = w.watch.Since(loaded)
	for began := time.Now(); time.Since(began) < w.model.Bound() && w.a.Runs() && sleep.For(w.ctx, moment); {
		if w.works(w.a) {
			continue
		}
		// The first item may have left a mark that this one will never have.
		if changes := w.changes(); queue.Finished(changes) || queue.Pending(changes) == nil && time.Since(began) > 2*second+5*w.model.Requests[0].Took {
			break
		}
	}
	w.watch.Settle(moment)
	return w.snapshot(), w.a.Runs()
}

// runItems makes the serial runs with one item and with two.
func (w *worker) runItems() {
	w.restoreItems()
	once, ok := w.runItem(w.limit(0))
	w.checkTaken(ok)
	if w.learn(learn.OneItem{Run: once}); w.failed() {
		return
	}
	twice, ok := w.runItem(2*max(w.lead, w.model.Chance) + 2*second)
	w.learn(learn.SecondItem{Run: twice, Finished: ok && w.run("invariant", w.Config.Invariant) == "", Lead: w.lead})
	if !w.a.Runs() {
		w.do(w.restoreItems, func() { w.startIdle(w.a) })
	}
	w.do(func() { w.checkTaken(len(w.model.Steps()) > 0) })
}

// findGlobalLock ends this test if only one copy can work at a time. The test with evidence of work is for such a program.
func (w *worker) findGlobalLock() {
	if !w.model.Repeatable || !w.worksBeside() {
		w.fail(learn.ErrGlobalLock)
	}
	w.seen.Notes = append(w.seen.Notes, "the copies work on different items at once, so the data was judged, and not the lines of --work")
}

// worksBeside reports whether a second item gets to its effect while a first one is held back there.
func (w *worker) worksBeside() bool {
	steps := w.model.Steps()
	writes := steps.With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return !c.Polled })
	write := cmp.Or(writes.Where(func(c *servicelog.Call) bool { return !slices.ContainsFunc(c.Objects, w.model.Filter.IsQueue) }).First(), writes.Last(), steps.Last())
	t := newStory(w.session, Pace{}, nil)
	w.begin(t)
	w.take(t, learn.HoldOf(write), func() { w.load(t, w.a) })
	w.load(t, w.b)
	denied := func() bool { return len(w.calls().With(servicelog.Denied).Where(w.isStep)) > 0 }
	arrived := func() bool {
		return slices.ContainsFunc(w.calls(), func(c *servicelog.Call) bool {
			return c.Command == write.Command && (c.Copy == Second || c.Number > write.Number)
		})
	}
	beside := w.watch.Await(10*second+3*(w.model.Chance+w.model.Requests[0].Took), func() bool { return denied() || arrived() }) && !denied()
	if w.release(t); beside {
		w.awaitItems(t)
		w.fail(w.b.Stop()) // the first story has only one copy
	}
	return beside
}
