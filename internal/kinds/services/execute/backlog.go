package execute

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// backlog lets the companions and the timers of a service do the work that requests have queued.
// At all other times, the traffic parks that work.
type backlog struct{ env *env }

// drainOptions adapts a drain. The zero value runs all queued work to its end.
type drainOptions struct {
	// firstTimer is the copy whose timers get the first turn, or "" for whichever copy polls first.
	firstTimer string
	// since is the time before which all queued work is known to be done.
	since int64
	// enough reports whether the drain may end although a poll is due. The default is backlog.isServed.
	enough func() (bool, error)
	// settle waits until the admitted work pauses. The default waits for the usual silence.
	settle func() error
	// impatient shortens the wait for a poll, which never comes if its worker is held back.
	impatient bool
}

// quiet returns the silence after which queued work has paused or ended.
func (k *backlog) quiet() time.Duration { return max(k.env.model.Backlog.WorkQuiet, 2*moment) }

func (k *backlog) hasParkedWork() bool {
	return slices.ContainsFunc(k.env.copies.Names(), func(name string) bool { return k.env.traffic.Parked(name, true) })
}

// callsSince returns the calls sent since the given time, including the background calls.
func (k *backlog) callsSince(since int64) servicelog.Calls {
	return sentSince(k.env.traffic.Calls(true), since)
}

// hasWorkedSince reports whether a copy has sent a call that idle copies do not send.
func (k *backlog) hasWorkedSince(since int64) bool {
	return len(sentSince(k.env.traffic.Calls(false), since)) > 0
}

// isServed reports whether the polls have found as many items as the requests usually queue.
func (k *backlog) isServed(since int64) bool {
	return !k.hasParkedWork() && k.env.model.Backlog.IsServed(k.callsSince(since))
}

// drain lets queued work run until it has ended. The timers of A and B take turns, so that they never overlap by chance.
func (k *backlog) drain(ctx context.Context, o drainOptions) error {
	e := k.env
	if err := k.dropEnded(); err != nil {
		return err
	}
	if e.model.Backlog.WorkQuiet == 0 && !k.hasParkedWork() {
		return context.Cause(ctx)
	}
	unpin := e.traffic.Pin()
	defer unpin()
	defer e.traffic.Park()
	began := e.traffic.Now()
	e.traffic.Admit(e.companions()...)
	for ctx.Err() == nil {
		state, err := k.awaitState(ctx, o)
		if err != nil || state == workEnded {
			return err
		}
		if e.watch.Since(began) > e.config.Timeout {
			return learn.Inconclusive("the queued work has not ended within %v: if it needs longer, raise --timeout", e.config.Timeout)
		}
		if state == workAwaitsPoll && !k.admitNextPoll(ctx, o, began) {
			break
		}
	}
	return context.Cause(ctx)
}

type workState int

const (
	workGoesOn workState = iota
	workAwaitsPoll
	workEnded
)

// awaitState waits until the admitted work pauses, and then applies the rule for the end of queued work:
// no copy is in the middle of an item, no item is parked, and a poll has followed each write to a queue.
// For example, the work after an RPUSH ends with the LPOP that finds nothing, not with the LPOP that finds the item.
// If o.enough returns true, the work counts as ended without that last poll.
func (k *backlog) awaitState(ctx context.Context, o drainOptions) (workState, error) {
	e := k.env
	if o.settle == nil {
		e.watch.Settle(ctx, k.quiet())
	} else if err := o.settle(); err != nil {
		return workEnded, err
	}
	resumed := k.awaitPausedItem(ctx, o.since)
	e.traffic.Park() // the turn of the admitted timer is over
	e.traffic.Admit(e.companions()...)
	if resumed {
		return workGoesOn, nil
	}
	if empty, err := k.isEmpty(o); err != nil || !empty {
		return workAwaitsPoll, err
	}
	if k.awaitPausedItem(ctx, o.since) { // a worker may have taken the last item just now
		return workGoesOn, nil
	}
	return workEnded, nil
}

func (k *backlog) isEmpty(o drainOptions) (bool, error) {
	switch {
	case k.env.model.Backlog.Due(k.callsSince(o.since)) == 0 && !k.hasParkedWork():
		return true, nil
	case o.enough != nil:
		return o.enough()
	}
	return k.isServed(o.since), nil
}

// awaitPausedItem waits while a copy is silent in the middle of an item, and reports whether the work has resumed.
// It does not wait while a call is held back, because the hold may cause the silence.
func (k *backlog) awaitPausedItem(ctx context.Context, since int64) (resumed bool) {
	e := k.env
	began := e.traffic.Now()
	limit := e.model.Timers.SlowestPoll()
	isPaused := func(name string) bool {
		hasItem := !e.traffic.Parked(name, false) && e.model.Backlog.HasItem(k.callsSince(since).Of(name))
		return hasItem && e.copies.Runs(name) && e.watch.Since(e.traffic.Activity(name, since).Last) < limit
	}
	names := e.copies.Names()
	e.watch.Await(ctx, limit, func() bool {
		resumed = k.hasWorkedSince(began)
		return resumed || slices.ContainsFunc(names, e.watch.Holds) || !slices.ContainsFunc(names, isPaused)
	})
	return resumed
}

// admitNextPoll waits until a timer of A or B polls, and admits that copy. The wait also ends when a companion finds
// work, or when no poll is due any more. The result is false if none of this happens in time.
func (k *backlog) admitNextPoll(ctx context.Context, o drainOptions, drainBegan int64) bool {
	e := k.env
	timers := []string{a, b}
	if o.firstTimer != "" && e.model.Backlog.HasTimer(o.firstTimer) && !k.hasWorkedSince(drainBegan) {
		timers = []string{o.firstTimer}
	}
	due := e.model.Backlog.Due(k.callsSince(o.since))
	patience := 2*due + second
	if o.impatient {
		patience = due * 5 / 4
	}
	began := e.traffic.Now()
	return e.watch.Await(ctx, patience, func() bool {
		for _, name := range timers {
			if e.traffic.Parked(name, false) && !e.watch.Holds(name) {
				e.traffic.Admit(name)
				return true
			}
		}
		return k.hasWorkedSince(began) || e.model.Backlog.Due(k.callsSince(o.since)) == 0
	})
}

// dropEnded discards the parked calls of the copies that have ended.
func (k *backlog) dropEnded() (err error) {
	e := k.env
	for _, name := range e.copies.Names() {
		if e.traffic.Parked(name, false) && !e.copies.Runs(name) {
			err = errors.Join(err, e.traffic.Drop(name))
		}
	}
	return err
}

// finishStarted waits for the work that has already begun, and parks all further work.
func (k *backlog) finishStarted(ctx context.Context) error {
	e := k.env
	if err := k.dropEnded(); err != nil {
		return err
	}
	if overdue := e.traffic.Park(); overdue || k.hasParkedWork() {
		e.admitAll()
		e.watch.Settle(ctx, k.quiet())
		e.traffic.Park()
	}
	return context.Cause(ctx)
}
