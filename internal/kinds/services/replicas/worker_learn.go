package replicas

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// learn gives items to one copy at a time. It uses both, so that their names in the data count as noise.
func (w *worker) learn() {
	if w.config.ByWork() && !w.knowsServers() {
		w.fail(errGlobalLock)
	}
	w.do(func() { w.launchAlone("an item is queued") }, w.watchIdle, w.traceItem, w.tried)
	w.do(func() { w.fail(w.a.stop()) }, w.restoreItems, w.swap, func() { w.startIdle(w.a) })
	w.filter.SkipBackground(w.changes())                                  // a new copy may enter itself in a list of workers
	w.traffic.MarkBackground(func(*servicelog.Call) bool { return true }) // there is no item, so a step among these calls was a timer
	w.do(w.runItems, w.checkServers)
	if w.config.ByWork() {
		w.do(w.findGlobalLock)
	}
}

// watchIdle learns what a copy does without items. It first lets the copy work off those of the set-up.
func (w *worker) watchIdle() {
	const watch, mostLooks = 2 * second, 3
	atStart := w.traffic.Calls()
	w.traffic.MarkBackground(func(c *servicelog.Call) bool {
		return traffic.FoundNothing(c) && (c.Answered != 0 || c.Role == servicelog.Waits)
	})
	began := w.traffic.Now()
	for look := 1; ; look++ {
		sleep.For(w.ctx, watch)
		if look == mostLooks || !slices.ContainsFunc(w.changes(), func(c contents.Change) bool {
			return !c.Expires && (c.Old == nil || c.New == nil || look == 1 && !outcome.OnlyTimes(c))
		}) {
			break
		}
		w.api.forget()
		w.fail(w.data.Mark(w.ctx))
		began = w.traffic.Now()
	}
	w.await(lateWork, func() bool { return w.traffic.Activity(First, 0).Open == 0 }) // the answers count too
	w.traffic.MarkBackground(func(c *servicelog.Call) bool {
		idle := c.Sent >= began || c.Role == servicelog.Waits && c.Answered == 0
		if idle {
			w.polls = append(w.polls, new(*c))
		}
		return idle || traffic.FoundNothing(c)
	})
	leads := slices.ContainsFunc(slices.Concat(atStart, w.polls).With(servicelog.Locks), func(c *servicelog.Call) bool { return !c.UntilCommit && atStart.Release(c) == nil })
	if leads && w.config.ByWork() {
		w.fail(errGlobalLock)
	}
	if len(w.polls.With(servicelog.Waits)) == 0 {
		for _, c := range append(slices.Clone(w.polls), &servicelog.Call{Sent: w.traffic.Now()}) {
			w.chance, began = max(w.chance, time.Duration(c.Sent-began)), c.Sent
		}
	}
	w.idle = w.changes()
	w.filter.SkipBackground(w.idle)
	w.lookForBypass(w.a)
	w.fail(w.data.Mark(w.ctx))
}

func (w *worker) polled() (names []string) {
	for _, c := range w.polls {
		names = append(names, c.Objects...)
	}
	return names
}

// traceItem takes the first item from call to call, and learns what is the queue and what is the effect.
func (w *worker) traceItem() {
	w.api.forget()
	w.traffic.Begin()
	w.traffic.Hold(First, func(c *traffic.Call, reply bool) bool { return !reply || c.Polled })
	w.mustRun("load", w.config.Load)
	item, states := outcome.Item{Loaded: w.changes(), Polled: w.polled()}, map[scenarios.Message]outcome.State{}
	w.traffic.Hold(First, func(c *traffic.Call, reply bool) bool { return !c.Background && reply == c.Polled })
	for began, last, before := time.Now(), time.Now(), w.state(); time.Since(began) < w.config.Timeout && w.a.runs() && !w.failed(); {
		if !w.await(5*moment, func() bool { return w.holds(First) }) {
			if item.End = w.changes(); len(states) > 0 && time.Since(last) > w.silenceAfter(item) && !process.Runnable(w.a.pids) {
				break
			}
			continue
		}
		c := w.traffic.Held(First)[0]
		if call := w.traffic.Read(c); !call.Background && call.Number <= mostTraced {
			w.settle(0)
			now := w.state()
			if states[PlaceOf(&call.Call)] = now; call.Polled { // it has had its effect already
				states[PlaceOf(&call.Call)] = before
			}
			item.During, before, last = append(item.During, now.Changes), now, time.Now()
		}
		w.traffic.Pass(c)
	}
	w.traffic.Release(First)
	w.do(func() { w.checkTaken(len(states) > 0) }, func() { w.fail(w.data.Discover(w.ctx)) })
	item.End = w.changes()
	w.checkInvariant("one item")
	w.traces = []trace{{states, item.End}}
	w.do(func() { w.learnItem(item) })
}

// silenceAfter returns how long a copy must be silent before the first item counts as finished. A handler may
// take seconds, so only a call that completes an item with an effect makes that time short.
func (w *worker) silenceAfter(item outcome.Item) time.Duration {
	trial := outcome.NewFilter(w.config.Ignore, w.hide)
	trial.SkipBackground(w.idle)
	for _, state := range item.During {
		trial.LearnLocks(outcome.State{Changes: state}, item.End)
	}
	queue := trial.LearnQueue(item)
	switch {
	case !trial.HasEffect(item):
		return min(w.config.Timeout/4, 10*second)
	case slices.ContainsFunc(item.During, func(state outcome.Changes) bool {
		return queue.Finished(state) && trial.HasEffect(outcome.Item{Loaded: state, End: item.End})
	}):
		return 2 * second
	}
	return lateWork
}

// checkTaken ends the test unless the only copy has taken its item and still runs.
func (w *worker) checkTaken(taken bool) {
	if x := w.a.process.Load(); !w.a.runs() {
		w.fail(fmt.Errorf("the worker ends without a second copy: %s. If it is a job, add --once", cmp.Or(x.Said.Describe(x.Err()), succeeded)))
	} else if w.lookForBypass(w.a); !taken {
		w.doubt("the worker took no item within %v after --load: let both use the same queue at {url}, and give each item its own id. If it polls rarely, raise --timeout", w.config.Timeout)
	}
}

func (w *worker) learnItem(item outcome.Item) {
	w.filter.LearnLocks(outcome.State{Changes: item.Loaded}, item.End)
	for _, state := range w.traces[0].states {
		w.filter.LearnLocks(state, item.End)
	}
	w.queue = w.filter.LearnQueue(item)
	w.learnRoles(w.traces[0].states, item.End)
	w.profileItem()
	w.item = item
	w.learnNoise(sample{w.items(1), item.End})
}

// profileItem makes the profile from the calls for an item that one copy has just finished.
func (w *worker) profileItem() {
	if first := w.traffic.Calls().First(); first != nil {
		w.profile(0, &flight{Request: servicelog.Request{Sent: first.Sent, Answered: first.Sent}})
	}
	if w.Lease = cmp.Or(w.config.TTL, w.Requests[0].Lease()); w.Lease > w.longestLease() {
		w.Lease = 0
	}
}

// items returns the flights of a serial run.
func (w *worker) items(n int) []*flight {
	return slices.Repeat([]*flight{{Request: servicelog.Request{Answer: servicelog.Answer{Outcome: servicelog.Done}}}}, n)
}

// runItem gives the only copy an item. ok is false if the load fails, or if the queue shows no item and
// the copy takes none within a limit.
func (w *worker) runItem(limit time.Duration) (_ outcome.Changes, ok bool) {
	w.traffic.Begin()
	if w.run("load", w.config.Load) != "" {
		return nil, false
	}
	loaded := w.traffic.Now()
	taken := func() bool { return slices.ContainsFunc(w.traffic.Calls(), w.isStep) || !w.a.runs() }
	if !w.await(limit, taken) && (w.queue.Pending(w.changes()) == nil || !w.await(w.limit(), taken)) {
		return nil, false
	}
	w.lead = time.Duration(w.traffic.Now() - loaded)
	for began := time.Now(); time.Since(began) < w.bound() && w.a.runs() && sleep.For(w.ctx, moment); {
		if w.works(w.a) {
			continue
		}
		// The first item may have left a mark that this one will never have.
		if changes := w.changes(); w.queue.Finished(changes) || w.queue.Pending(changes) == nil && time.Since(began) > 2*second+5*w.Requests[0].took {
			break
		}
	}
	w.settle(moment)
	return w.changes(), w.a.runs()
}

// runItems makes the serial runs with one item and with two. A load need not be able to queue a second one.
func (w *worker) runItems() {
	w.restoreItems()
	once, ok := w.runItem(w.limit())
	if w.checkTaken(ok); w.failed() {
		return
	}
	w.profileItem()
	w.queue.LearnEnd(once)
	w.learnNoise(sample{w.items(1), once})
	twice, ok := w.runItem(2*max(w.lead, w.chance) + 2*second)
	if w.Repeatable = ok && w.run("invariant", w.config.Invariant) == ""; w.Repeatable {
		w.learnNoise(sample{w.items(2), twice})
		w.dropTimers(once, twice)
	} else {
		twice, w.Untested = once, append(w.Untested, "two items at once, and a later item after a fault, because --load cannot queue a second one: give each item its own id")
	}
	if w.chance = max(w.chance, min(w.lead, 10*second))*5/4 + 3*moment; !w.a.runs() {
		w.restoreItems()
		w.startIdle(w.a)
	}
	w.filter.ChooseExpiring(once, twice, nil)
	// A table that only one of two equal runs has changed belongs to a rare timer.
	w.filter.Confine(slices.DeleteFunc(slices.Clone(once), func(c contents.Change) bool {
		return !slices.ContainsFunc(w.item.End, func(first contents.Change) bool { return first.Table == c.Table })
	}))
	w.confirm(sample{w.items(1), once})
	if !w.filter.HasEffect(w.item) && w.config.Invariant == "" {
		w.doubt("an item changes nothing that lockcheck compares, so a pass would prove nothing. %s", strings.Join(append([]string{
			"Let the worker write to {url} or {data.url}, or call {api}. For data in other stores, add --invariant"}, w.filter.Notes()...), "; "))
	}
	w.checkTaken(len(w.Requests[0].Steps) > 0)
	w.effectsStay = !w.filter.HasEffect(w.item) && w.reset == ""
}

// dropTimers removes the steps that the latest serial item did not need, although it had as many effects as the first.
func (w *worker) dropTimers(once, twice outcome.Changes) {
	if len(w.filter.Rows(twice)) < 2*len(w.filter.Rows(once)) {
		return
	}
	p, calls := &w.Requests[0], w.traffic.Calls()
	p.Steps = slices.DeleteFunc(p.Steps, func(s Step) bool { return !slices.ContainsFunc(calls, isLike(s.Call)) })
}

// findGlobalLock ends this test if only one copy can work at a time. The test with evidence of work is for such a program.
func (w *worker) findGlobalLock() {
	if !w.Repeatable || !w.worksBeside() {
		w.fail(errGlobalLock)
	}
	w.notes = append(w.notes, "the copies work on different items at once, so the data was judged, and not the lines of --work")
}

// worksBeside reports whether a second item gets to its effect while a first one is held back there.
func (w *worker) worksBeside() bool {
	steps := w.Requests[0].Calls()
	writes := steps.With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return !c.Polled })
	write := cmp.Or(writes.Where(func(c *servicelog.Call) bool { return !slices.ContainsFunc(c.Objects, w.filter.IsQueue) }).First(), writes.Last(), steps.Last())
	t := &story{session: w.session}
	w.begin(t)
	w.take(t, HoldOf(write), func() { w.load(t, w.a) })
	w.load(t, w.b)
	denied := func() bool { return len(w.traffic.Calls().With(servicelog.Denied).Where(w.isStep)) > 0 }
	arrived := func() bool {
		return slices.ContainsFunc(w.traffic.Calls(), func(c *servicelog.Call) bool {
			return c.Command == write.Command && (c.Copy == Second || c.Number > write.Number)
		})
	}
	beside := w.await(10*second+3*(w.chance+w.Requests[0].took), func() bool { return denied() || arrived() }) && !denied()
	if w.release(t); beside {
		w.awaitItems(t)
		w.fail(w.b.stop()) // the first story has only one copy
	}
	return beside
}
