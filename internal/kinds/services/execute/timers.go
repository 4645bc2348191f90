package execute

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// timerWatch separates a service's timers from the work of its requests. It first watches the idle copies for a few
// seconds. It detects a slower timer later, by a call that no request has caused. The model is then made again.
type timerWatch struct {
	env   *env
	tools *tools

	idle     learn.Idle       // what the idle copies are known to do
	suspects servicelog.Calls // calls that may come from an unknown timer
	examined map[string]bool  // the shapes of all calls that have been suspects
}

// errTimer ends serial runs or a story that an unknown timer may have disturbed.
var errTimer = errors.New("a timer has sent a call")

// watchAtFirst watches the idle copies for the first time. Companions get more time, because nearly all of them have timers.
func (t *timerWatch) watchAtFirst(ctx context.Context) error {
	e := t.env
	if len(e.companions()) == 0 {
		return t.watchIdle(ctx, second, 2*second)
	}
	e.admitAll()
	sleep.For(ctx, second)
	return t.watchIdle(ctx, 2*max(second, e.config.Lingering()))
}

// watchIdle watches the idle copies for one span after another, and stops early if they do nothing.
// Only the last span that was watched counts, because the first may contain start-up calls.
func (t *timerWatch) watchIdle(ctx context.Context, spans ...time.Duration) error {
	for _, span := range spans {
		if err := t.beginIdle(ctx); err != nil {
			return err
		}
		sleep.For(ctx, span)
		changes, err := t.env.changes(ctx)
		if err != nil {
			return err
		}
		if len(changes) == 0 && len(t.env.calls()) == 0 {
			break
		}
	}
	return t.endIdle(ctx)
}

func (t *timerWatch) beginIdle(ctx context.Context) error {
	e := t.env
	e.admitAll()
	err := e.data.Mark(ctx)
	e.beginRun()
	e.data.ResetAge()
	return err
}

// endIdle tells the model and the traffic that everything since beginIdle is background.
func (t *timerWatch) endIdle(ctx context.Context) error {
	e := t.env
	run, err := e.snapshot(ctx)
	if err != nil {
		return err
	}
	t.idle = learn.Idle{Run: run}
	e.traffic.MarkBackground(everyCall)
	if err := e.learn(ctx, t.idle); err != nil {
		return err
	}
	if err := e.network.CheckProxied(a); err != nil {
		return err
	}
	return e.data.Mark(ctx)
}

func everyCall(*servicelog.Call) bool { return true }

// hasSuspect reports whether a copy has used the requests' data without a request, and for no known reason.
func (t *timerWatch) hasSuspect() bool {
	t.examine(t.env.traffic.TakeUnasked())
	return t.suspects != nil
}

// excuseLateWork suspects only the recent calls of B. A and the companions may still be working on a request that the
// executor does not track, such as an abandoned request or one from the tests.
func (t *timerWatch) excuseLateWork() { t.examine(t.env.traffic.TakeUnasked().Of(b)) }

func (t *timerWatch) examine(unasked servicelog.Calls) {
	for _, c := range unasked {
		if !t.examined[c.Shape] && t.env.model.Timers.MayBeTimer(c) {
			t.examined[c.Shape] = true
			t.suspects = append(t.suspects, c)
		}
	}
}

// awaitSuspect waits for a suspect. It gives up once B and the companions have run for the time age.
func (t *timerWatch) awaitSuspect(ctx context.Context, age time.Duration) {
	t.env.watch.Await(ctx, age-time.Since(t.tools.launcher.lastStart), t.hasSuspect)
}

// awaitFirstTick waits for a suspect until each timer that --linger allows for has run once.
func (t *timerWatch) awaitFirstTick(ctx context.Context) {
	t.awaitSuspect(ctx, 2*t.env.config.Lingering()+second)
}

// checkStartCalls returns errTimer if there is a suspect. Many timers first run when their copy starts.
// So if a starting copy has read the requests' data, checkStartCalls waits a while for that read to come again.
func (t *timerWatch) checkStartCalls(ctx context.Context) error {
	e := t.env
	reads := t.tools.launcher.startCalls.With(servicelog.Reads, servicelog.Locks)
	if slices.ContainsFunc(reads, func(c *servicelog.Call) bool { return c.Copy != b && e.model.Timers.MayBeTimer(c) }) {
		if err := t.tools.restorer.restore(ctx); err != nil {
			return err
		}
		t.awaitFirstTick(ctx)
	}
	if t.hasSuspect() {
		return errTimer
	}
	return nil
}

// during calls makeRuns, and returns its error. A timer that fires during a request looks like part of that request.
// So if the runs are inconclusive and have an unexpected call, during leaves the copies idle until such a timer fires again.
func (t *timerWatch) during(ctx context.Context, makeRuns func(context.Context) error) error {
	e := t.env
	byShape := map[string]*servicelog.Call{}
	e.onSnapshot = func(calls servicelog.Calls) {
		for _, c := range calls {
			byShape[c.Shape] = c
		}
	}
	failure := makeRuns(ctx)
	e.onSnapshot = nil
	isUnexplained := record.IsInconclusive(failure) && !e.tainted && !t.hasSuspect()
	if !isUnexplained || !slices.ContainsFunc(slices.Collect(maps.Values(byShape)), e.model.Timers.MayBeTimer) {
		return failure
	}
	if err := t.tools.restorer.restore(ctx); err != nil {
		return err
	}
	e.watch.Await(ctx, e.model.Timers.SlowestPoll(), t.hasSuspect)
	return failure
}

// needsLook reports whether a call is suspected to come from a timer, and lookAtSuspect can still check that call.
func (t *timerWatch) needsLook(ctx context.Context) bool {
	return t.hasSuspect() && !t.env.tainted && ctx.Err() == nil
}

// lookAtSuspect watches the idle copies until the first suspect comes again. If it does, the model lacks a timer's work.
func (t *timerWatch) lookAtSuspect(ctx context.Context) (recurred bool, err error) {
	e := t.env
	suspect := t.suspects[0]
	t.suspects = nil
	known := t.idle
	repeats := func() servicelog.Calls {
		return e.traffic.Calls(true).Where(func(c *servicelog.Call) bool { return c.Shape == suspect.Shape })
	}
	hasRecurred := func() bool { return len(repeats()) > 0 }
	// Stories delay only the timer of A, whose first tick comes later than B's if A has been restarted.
	lacksOnlyA := func() bool { return len(repeats().Of(b)) > 0 && len(repeats().Of(a)) == 0 }
	if err := inOrder(ctx, t.tools.serial.reset, t.beginIdle); err != nil {
		return false, err
	}
	e.watch.Await(ctx, e.model.Timers.SlowestPoll(), hasRecurred)
	e.watch.Await(ctx, e.model.Timers.SlowestPoll(), func() bool { return !lacksOnlyA() })
	sleep.For(ctx, second) // for the rest of the tick, and for the timer of the other copy
	if err := t.endIdle(ctx); err != nil {
		t.idle = known
		return false, err
	}
	t.idle.Calls = slices.Concat(known.Calls, t.idle.Calls)
	recurred = hasRecurred()
	if !recurred {
		t.giveUp(suspect)
	}
	e.traffic.TakeUnasked()
	return recurred, nil
}

// giveUp reports a timer as untested, because it is too slow to wait for. Later models do not know that timer.
func (t *timerWatch) giveUp(poll *servicelog.Call) {
	e := t.env
	e.noteUntested(e.secrets.Hide(learn.SlowTimer(poll, e.model.Timers.SlowestPoll())))
	t.idle.Calls = t.idle.Calls.Where(func(c *servicelog.Call) bool { return c.Shape != poll.Shape })
}

// awaitUnknownWork waits for whatever follows a request that the model does not know yet. All copies may work until
// they have polled the changed data, and have then been silent for the time quiet. The timers of B come last.
func (t *timerWatch) awaitUnknownWork(ctx context.Context, quiet time.Duration) error {
	e := t.env
	e.traffic.Admit(append(e.companions(), a)...)
	defer e.admitAll()
	run, err := e.snapshot(ctx)
	if err != nil {
		return err
	}
	if interval := e.model.Timers.PollInterval(run); interval <= 2*second {
		e.watch.Settle(ctx, max(quiet, interval*5/4)) // several loops may send the same poll, so wait a whole interval
	} else {
		missing := t.awaitPolls(ctx, run, interval*5/4)
		if missing != nil && interval == e.model.Timers.SlowestPoll() && ctx.Err() == nil {
			t.giveUp(missing)
		}
		e.watch.Settle(ctx, quiet)
	}
	if e.traffic.Parked(b, false) {
		e.admitAll()
		e.watch.Settle(ctx, min(quiet, lateWork))
	}
	return nil
}

// awaitPolls waits for each poll that reads what run has changed. It returns a poll that has not come within limit, or nil.
func (t *timerWatch) awaitPolls(ctx context.Context, run learn.Run, limit time.Duration) (missing *servicelog.Call) {
	e := t.env
	e.watch.Await(ctx, limit, func() bool {
		run.Calls = e.traffic.Calls(true)
		missing = e.model.Timers.Unpolled(run)
		return missing == nil
	})
	return missing
}
