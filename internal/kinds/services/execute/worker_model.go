package execute

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// makeModel makes serial runs, first on one copy and then on the other. A copy's name in the data then differs between
// the runs, and counts as a generated value.
func (w *worker) makeModel(ctx context.Context) error {
	e := w.env
	if e.config.ByWork() && !e.readsAllServers() {
		return learn.ErrGlobalLock
	}
	if err := w.daemon.startAlone(ctx, itemTitle); err != nil {
		return err
	}
	err := w.learnItems(ctx, 0)
	mayBeMended := err == nil || isError[modelError](err) // a trace that ends too early may disagree with the later items
	if mayBeMended && e.model.Worker.Untraced != nil {
		err = w.relearnItems(ctx)
	}
	if err != nil {
		return err
	}
	return inOrder(ctx, e.checkTracking, e.learnServers, w.ruleOutGlobalLock)
}

const itemTitle = "an item is queued"

// learnItems traces one item, and then runs two more on the other copy.
// The trace ends only after the worker has been silent for patience, or for longer if the model asks for that.
func (w *worker) learnItems(ctx context.Context, patience time.Duration) error {
	if err := w.watchIdle(ctx); err != nil {
		return err
	}
	if err := w.traceItem(ctx, patience); err != nil {
		return err
	}
	w.env.tried()
	return inOrder(ctx, w.switchCopies, w.env.advanceSequences, w.runOneItem, w.runSecondItem)
}

// relearnItems makes the model again, because the trace lacks a call of the later items. No story would hold that call.
func (w *worker) relearnItems(ctx context.Context) error {
	e := w.env
	if err := w.restoreItems(ctx); err != nil {
		return err
	}
	if err := e.learn(ctx, learn.Begin{Titles: []string{itemTitle}}); err != nil {
		return err
	}
	if err := w.learnItems(ctx, 2*second); err != nil {
		return err
	}
	if c := e.model.Worker.Untraced; c != nil {
		e.noteUntested(fmt.Sprintf("a hold at [%s], which the worker sends only for some items", e.secrets.Hide(c.Short())))
	}
	return nil
}

// watchIdle watches what a copy does without items.
func (w *worker) watchIdle(ctx context.Context) (err error) {
	e := w.env
	e.traffic.MarkBackground(func(c *servicelog.Call) bool {
		return c.FoundNothing() && (c.Answered != 0 || c.Role == servicelog.Waits)
	})
	o := learn.NoItems{Started: e.traffic.Now()}
	if o.Began, err = w.awaitEmptyQueue(ctx, o.Started); err != nil {
		return err
	}
	e.watch.Await(ctx, lateWork, func() bool { return e.traffic.Activity(a, 0).Open == 0 }) // the model needs the answers to the polls
	o.Calls = e.traffic.Calls(true)
	e.traffic.MarkBackground(func(c *servicelog.Call) bool { return o.IsPoll(c) || c.FoundNothing() })
	o.Ended = e.traffic.Now()
	if o.State, err = e.data.State(ctx); err != nil {
		return err
	}
	if err := cmp.Or(e.learn(ctx, o), e.network.CheckProxied(a)); err != nil {
		return err
	}
	return e.data.Mark(ctx)
}

// awaitEmptyQueue lets the copy work off any items from the set-up. It returns the time since which the copy has been idle.
func (w *worker) awaitEmptyQueue(ctx context.Context, started int64) (idleSince int64, _ error) {
	const (
		span      = 2 * second
		mostLooks = 3
	)
	e := w.env
	idleSince = started
	for look := 1; ; look++ {
		sleep.For(ctx, span)
		changes, err := e.changes(ctx)
		mayBeWork := func(c contents.Change) bool {
			addsOrDeletes := c.Old == nil || c.New == nil
			isEarlyUpdate := look == 1 && !normalize.OnlyTimes(c) // an update that goes on is a heartbeat
			return !c.Expires && (addsOrDeletes || isEarlyUpdate)
		}
		if err != nil || look == mostLooks || !slices.ContainsFunc(changes, mayBeWork) {
			return idleSince, err
		}
		e.api.Forget()
		if err := e.data.Mark(ctx); err != nil {
			return 0, err
		}
		idleSince = e.traffic.Now()
	}
}

// traceItem single-steps the first item.
func (w *worker) traceItem(ctx context.Context, patience time.Duration) (err error) {
	e := w.env
	t := &itemTracer{env: e, patience: patience}
	if err := t.run(ctx); err != nil {
		return err
	}
	if err := w.requireTaken(len(t.item.Stops) > 0); err != nil {
		return err
	}
	if err := e.checkTracking(ctx); err != nil {
		return err
	}
	if t.item.Run, err = e.snapshot(ctx); err != nil {
		return err
	}
	if err := e.requireInvariant(ctx, "one item"); err != nil {
		return err
	}
	return e.learn(ctx, t.item)
}

// requireTaken returns an error unless the only copy has taken its item, and still runs.
func (w *worker) requireTaken(taken bool) error {
	if err := w.daemon.requireRunning(); err != nil {
		return err
	}
	if err := w.env.network.CheckProxied(a); err != nil || taken {
		return err
	}
	return learn.Inconclusive("the worker took no item within %v after --load: let both use the same queue at {url}, "+
		"and give each item its own id. If it polls rarely, raise --timeout", w.env.config.Timeout)
}

// switchCopies stops A, and starts the other copy under that name.
func (w *worker) switchCopies(ctx context.Context) error {
	e := w.env
	if err := e.copies.Stop(a); err != nil {
		return err
	}
	if err := w.restoreItems(ctx); err != nil {
		return err
	}
	w.daemon.swap()
	if err := w.daemon.ensureRunning(ctx, a); err != nil {
		return err
	}
	run, err := e.snapshot(ctx)
	if err != nil {
		return err
	}
	e.traffic.MarkBackground(everyCall) // the queue is empty, so every call comes from a timer
	return e.learn(ctx, learn.Joined{Run: run})
}

// runItem gives A an item. finished is false if --load fails, if A ends, or if A does not take the item.
// A must take the item within limit, but gets longer if the item is still pending in the queue.
func (w *worker) runItem(ctx context.Context, limit time.Duration) (_ learn.Run, finished bool, _ error) {
	e := w.env
	e.traffic.Begin()
	failure, err := e.shell.Run(ctx, "load", e.config.Load)
	if err != nil || failure != "" {
		return learn.Run{}, false, err
	}
	loaded := e.traffic.Now()
	taken, err := w.awaitPickup(ctx, limit)
	if taken {
		w.pickup = e.watch.Since(loaded)
		err = w.awaitSerialItem(ctx)
		e.watch.Settle(ctx, moment)
	}
	if err != nil {
		return learn.Run{}, false, err
	}
	run, err := e.snapshot(ctx)
	return run, taken && e.copies.Runs(a), err
}

func (w *worker) awaitPickup(ctx context.Context, limit time.Duration) (taken bool, err error) {
	e := w.env
	isTaken := func() bool { return slices.ContainsFunc(e.calls(), w.daemon.profile().Has) || !e.copies.Runs(a) }
	if e.watch.Await(ctx, limit, isTaken) {
		return true, nil
	}
	if pending, err := w.countPending(ctx); err != nil || pending == 0 {
		return false, err
	}
	return e.watch.Await(ctx, w.daemon.stuckLimit(Pace{}), isTaken), nil
}

// awaitSerialItem waits until A has finished an item.
func (w *worker) awaitSerialItem(ctx context.Context) error {
	e := w.env
	queue := e.model.Worker.Queue
	began := time.Now()
	for time.Since(began) < e.model.Bound() && e.copies.Runs(a) && sleep.For(ctx, moment) {
		idle, err := w.daemon.areIdle(ctx, a)
		if err != nil {
			return err
		}
		if !idle {
			continue
		}
		changes, err := e.changes(ctx)
		// Stop waiting at an empty queue too. Finished expects all changes of the first item, but some may happen only once.
		isLongGone := queue.Pending(changes) == nil && time.Since(began) > 2*second+5*w.daemon.profile().Took
		if err != nil || queue.Finished(changes) || isLongGone {
			return err
		}
	}
	return context.Cause(ctx)
}

func (w *worker) runOneItem(ctx context.Context) error {
	if err := w.restoreItems(ctx); err != nil {
		return err
	}
	run, finished, err := w.runItem(ctx, w.daemon.stuckLimit(Pace{}))
	if err != nil {
		return err
	}
	if err := w.requireTaken(finished); err != nil {
		return err
	}
	return w.env.learn(ctx, learn.OneItem{Run: run})
}

// runSecondItem checks whether --load can queue another item. A failure only means that no story has two items.
func (w *worker) runSecondItem(ctx context.Context) error {
	e := w.env
	run, finished, err := w.runItem(ctx, 2*max(w.pickup, e.model.Chance)+2*second)
	if err != nil {
		return err
	}
	if finished {
		failure, err := e.runInvariant(ctx)
		if err != nil {
			return err
		}
		finished = failure == ""
	}
	if err := e.learn(ctx, learn.SecondItem{Run: run, Finished: finished, Lead: w.pickup}); err != nil {
		return err
	}
	if !e.copies.Runs(a) {
		if err := w.restoreItems(ctx); err != nil {
			return err
		}
		if err := w.daemon.ensureRunning(ctx, a); err != nil {
			return err
		}
	}
	return w.requireTaken(len(e.model.Steps()) > 0)
}

// ruleOutGlobalLock returns learn.ErrGlobalLock if only one copy can work at a time, and package programs can test that.
func (w *worker) ruleOutGlobalLock(ctx context.Context) error {
	e := w.env
	if !e.config.ByWork() {
		return nil
	}
	if !e.model.Repeatable {
		return learn.ErrGlobalLock
	}
	s := newStory(e, w.tools, Pace{}, nil)
	err := w.overlapTwoItems(ctx, s)
	if err := cmp.Or(err, w.daemon.release(ctx, s)); err != nil {
		return err
	}
	if err := w.awaitItems(ctx, s); err != nil {
		return err
	}
	e.facts.Notes = append(e.facts.Notes, "the replicas work on different items at once, so the data was judged, and not the lines of --work")
	return e.copies.Stop(b) // the first story has only one copy
}

// overlapTwoItems holds one item back at its effect. It returns learn.ErrGlobalLock unless a second item gets as far.
func (w *worker) overlapTwoItems(ctx context.Context, s *story) error {
	e := w.env
	profile := w.daemon.profile()
	writes := profile.All().With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return !c.Polled })
	outsideQueue := writes.Where(func(c *servicelog.Call) bool { return !slices.ContainsFunc(c.Objects, e.model.Filter.IsQueue) })
	effect := cmp.Or(outsideQueue.First(), writes.Last(), profile.All().Last())
	if err := w.begin(ctx, s); err != nil {
		return err
	}
	if err := w.queueFirst(ctx, s, learn.HoldOf(effect)); err != nil {
		return err
	}
	if err := w.queue(ctx, s, b); err != nil {
		return err
	}
	isDenied := func() bool { return slices.ContainsFunc(e.calls().With(servicelog.Denied), profile.Has) }
	isSecondEffect := func(c *servicelog.Call) bool {
		return c.Command == effect.Command && (c.Copy == b || c.Number > effect.Number)
	}
	limit := 10*second + 3*(e.model.Chance+profile.Took)
	decided := e.watch.Await(ctx, limit, func() bool { return isDenied() || slices.ContainsFunc(e.calls(), isSecondEffect) })
	if !decided || isDenied() {
		return learn.ErrGlobalLock
	}
	return nil
}
