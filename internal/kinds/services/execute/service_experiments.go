package execute

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/scenarios"
)

// experiments has the serial runs that given and recorded requests have in common.
type experiments struct {
	env    *env
	tools  *tools
	timers *timerWatch
	driver *service
}

func newExperiments(e *env, t *tools) *experiments {
	return &experiments{
		env:    e,
		tools:  t,
		timers: &timerWatch{env: e, tools: t, examined: map[string]bool{}},
		driver: &service{env: e, tools: t},
	}
}

// eachRequest runs all steps for the first request, then for the second, and so on.
func (x *experiments) eachRequest(ctx context.Context, steps ...func(ctx context.Context, i int) error) error {
	for i := range x.env.model.Requests {
		for _, step := range steps {
			if err := step(ctx, i); err != nil {
				return err
			}
		}
	}
	return nil
}

func (x *experiments) traceAll(ctx context.Context) error {
	return x.eachRequest(ctx, x.tools.serial.trace)
}

// runAllPairs runs each pair of requests twice, beginning with either copy. The runs are long enough for retries and bursts.
func (x *experiments) runAllPairs(ctx context.Context) (all []learn.Run, _ error) {
	for i := range x.env.model.Requests {
		for j := range x.env.model.Requests {
			fromA := sequence{first: a, order: []int{i, j, i}}
			fromB := sequence{first: b, order: []int{i, j, j}}
			if i == j {
				fromA.order = slices.Repeat([]int{i}, learn.Burst)
				fromB.order = fromA.order
			}
			runs, err := x.tools.serial.run(ctx, fromA, fromB)
			if err != nil {
				return nil, err
			}
			if err := x.env.requireInvariant(ctx, fmt.Sprint(len(fromB.order), " requests that did not overlap")); err != nil {
				return nil, err
			}
			all = append(all, runs...)
		}
	}
	return all, nil
}

// learnFromRuns gives the model its serial runs, and then makes the experiments that these runs call for.
// alone returns an undisturbed run of request i on A.
func (x *experiments) learnFromRuns(ctx context.Context, runs []learn.Run, alone func(context.Context, int) (learn.Run, error)) error {
	if err := x.env.learn(ctx, learn.InTurn{Runs: runs}); err != nil {
		return err
	}
	learnProfile := func(ctx context.Context, i int) error {
		run, err := alone(ctx, i)
		if err != nil {
			return err
		}
		return x.env.learn(ctx, learn.Alone{Run: run})
	}
	if err := x.eachRequest(ctx, x.restartIfDrifting, x.shiftCounters, x.removeUnreleased, learnProfile); err != nil {
		return err
	}
	return x.runDeferred(ctx)
}

// restartIfDrifting tries request i on a new copy if a number differs between equal runs. The old copy may have cached that number.
func (x *experiments) restartIfDrifting(ctx context.Context, i int) error {
	serial := x.tools.serial
	if !x.env.model.Drifts(i) {
		return nil
	}
	if err := serial.restart(ctx, a); err != nil {
		return err
	}
	run, err := serial.alone(ctx, i)
	if err != nil {
		return err
	}
	if err := x.env.learn(ctx, learn.Restarted{Run: run}); err != nil {
		return err
	}
	return serial.warm(ctx, a)
}

// shiftCounters repeats request i with each of its counters at another value, to find the counters that only hand out ids.
func (x *experiments) shiftCounters(ctx context.Context, i int) error {
	const most = 4 // a batch may raise thousands of counters
	m := x.env.model
	serial := x.tools.serial
	counters := m.Filter.Counters(m.Serial(i).State)
	if len(counters) == 0 {
		return nil
	}
	usual, err := serial.alone(ctx, i)
	if err != nil {
		return err
	}
	o := learn.Counters{Run: usual}
	for _, counter := range counters[:min(len(counters), most)] {
		if _, err := serial.alone(ctx, i); err != nil {
			return err
		}
		isOther := func(c contents.Change) bool { return !normalize.SameRow(c, counter) }
		if err := x.tools.restorer.restorePart(ctx, isOther, a, b); err != nil {
			return err
		}
		shifted, err := serial.sendOne(ctx, i, a)
		if err != nil {
			return err
		}
		o.Shifted = append(o.Shifted, learn.Shifted{Run: shifted, Counter: counter})
	}
	return x.env.learn(ctx, o)
}

// removeUnreleased sends request i twice, and in between removes the keys that the first request has left to expire.
func (x *experiments) removeUnreleased(ctx context.Context, i int) error {
	e := x.env
	isUnreleased := e.model.Unreleased(e.model.Serial(i).Calls)
	if !slices.ContainsFunc(e.model.Serial(i).Changes, isUnreleased) {
		return nil
	}
	once, err := x.tools.serial.alone(ctx, i)
	if err != nil {
		return err
	}
	if err := e.data.Undo(ctx, isUnreleased); err != nil {
		return err
	}
	next, err := x.tools.serial.sendOne(ctx, i, b)
	if err != nil {
		return err
	}
	return e.learn(ctx, learn.Unlocked{Once: once, Next: next})
}

// runDeferred makes the serial runs in which a request comes before the queued work of an earlier request.
// It tries two requests first, and longer runs only if the deferral changes the result.
func (x *experiments) runDeferred(ctx context.Context) error {
	m := x.env.model
	for _, order := range m.Deferrals.Orders() {
		// With three requests, the last is a retry, which may follow the work of the first two.
		if len(order) == 2 || (len(order) == 3 && m.Deferrals.Matters(order)) {
			if err := x.deferWork(ctx, order, 2); err != nil {
				return err
			}
		}
		// With two requests, repeat the run above, so that the model can identify the generated values.
		if m.Deferrals.Matters(order) {
			if err := x.deferWork(ctx, order, len(order)); err != nil {
				return err
			}
		}
	}
	return nil
}

// deferWork sends the requests of order in turn. No queued work runs until the first n of them have their answers.
func (x *experiments) deferWork(ctx context.Context, order []int, n int) (err error) {
	e := x.env
	if err := x.tools.restorer.restore(ctx); err != nil {
		return err
	}
	o := learn.Deferred{Waiting: n}
	var attempts []*attempt
	var drained int64
	to := a
	for _, i := range order {
		if err := e.endLeases(ctx); err != nil {
			return err
		}
		next := x.tools.client.start(ctx, i, e.sender.List()[i], to)
		x.tools.client.await(ctx, next, e.config.Timeout)
		attempts = append(attempts, next)
		if err := checkSerialRequest(e, next, len(attempts)); err != nil {
			return err
		}
		if len(attempts) == n {
			if o.Queued, err = e.data.State(ctx); err != nil {
				return err
			}
		}
		if len(attempts) >= n {
			if err := x.tools.backlog.drain(ctx, drainOptions{since: drained}); err != nil {
				return err
			}
			drained = e.traffic.Now()
		}
		to = x.tools.serial.copyAfter(to)
	}
	if o.Run, err = e.snapshot(ctx, attempts...); err != nil {
		return err
	}
	return e.learn(ctx, o)
}

// findProcessLock checks whether a request that takes no lock in a server uses a mutex in its process.
func (x *experiments) findProcessLock(ctx context.Context) error {
	calls := x.env.model.Requests[0].Calls()
	write := calls.With(servicelog.Writes).First()
	if write == nil || len(calls.With(servicelog.Locks)) > 0 {
		return nil
	}
	if err := x.tools.restorer.restore(ctx); err != nil {
		return err
	}
	s := newStory(x.env, x.tools, Pace{}, nil)
	if err := x.overlapOnOneCopy(ctx, s, write); err != nil {
		return errors.Join(err, s.abort(ctx))
	}
	return noteFailures(ctx, s) // the overlap may crash a copy, and the first story must not be blamed for that
}

func (x *experiments) overlapOnOneCopy(ctx context.Context, s *story, write *servicelog.Call) error {
	e := x.env
	if err := sendRequest(ctx, s, 0, a, learn.PlaceOf(write)); err != nil {
		return err
	}
	// Check the connections during the hold, because a connection to a lock server may close when the request ends.
	if err := e.network.CheckProxied(a); err != nil {
		return err
	}
	if err := sendRequest(ctx, s, 0, a, scenarios.Message{}); err != nil {
		return err
	}
	secondGotIn := func() bool {
		activity := e.traffic.Activity(a, 0)
		return activity.Queued || activity.Open > 0 || len(e.calls().With(servicelog.Writes)) > 1
	}
	e.facts.ProcessLock = !e.watch.Await(ctx, lateWork, secondGotIn) // silence is the only evidence, so it must last
	return finishRequests(ctx, s)
}

func (x *experiments) countIdleLocks(ctx context.Context) (err error) {
	x.driver.idleLocks, err = x.env.database.IdleLocks(ctx)
	return err
}
