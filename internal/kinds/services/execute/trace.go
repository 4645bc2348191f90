package execute

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// mostTraced limits how often a trace of a job or a worker stops at the same command. A batch may send it thousands of times.
const mostTraced = 50

// trace single-steps request i, so that the model learns the request's locks and leases.
func (r *serialRunner) trace(ctx context.Context, i int) error {
	trace, err := r.makeTrace(ctx, i)
	if err != nil {
		return err
	}
	return r.env.learn(ctx, trace)
}

// makeTrace returns the trace of request i.
// It retries a failed request, because a short lease may expire during the trace on a busy machine.
func (r *serialRunner) makeTrace(ctx context.Context, i int) (learn.Trace, error) {
	const tries = 3
	e := r.env
	for try := 1; ; try++ {
		if err := r.restorer.restore(ctx); err != nil {
			return learn.Trace{}, err
		}
		t := &tracer{env: e, backlog: r.backlog, copies: append([]string{a}, e.companions()...), extendsLeases: try > 1}
		if err := t.run(ctx, r.client, i); err != nil {
			return learn.Trace{}, err
		}
		if t.attempt.succeeded() {
			return t.result(ctx)
		}
		if try == tries {
			return learn.Trace{}, failsAfterRestore(e, t.attempt)
		}
	}
}

// tracer holds one request back at each call, and reads the data there.
type tracer struct {
	env           *env
	backlog       *backlog
	copies        []string // the copies that are held back
	extendsLeases bool     // extend each lease in Redis by the time that a call was held

	attempt  *attempt
	deadline time.Time
	trace    learn.Trace
}

func (t *tracer) run(ctx context.Context, c *client, i int) error {
	e := t.env
	for _, name := range t.copies {
		e.traffic.Hold(name, t.stopsAt)
	}
	t.attempt = c.start(ctx, i, e.sender.List()[i], a)
	defer t.attempt.abandon()
	t.deadline = time.Now().Add(e.config.Timeout)
	err := inOrder(ctx, t.stepThroughRequest, t.stepThroughWork)
	e.releaseAll()
	e.watch.Settle(ctx, min(e.model.Late.Quiet, lateWork))
	return err
}

func (t *tracer) stopsAt(c *traffic.Call, reply bool) bool {
	isInBatch := t.env.rules.startsProcess && c.Number > mostTraced
	return reply == c.Polled && !c.Background && !isInBatch
}

func (t *tracer) isStopped() bool { return slices.ContainsFunc(t.copies, t.env.watch.Holds) }

func (t *tracer) stepThroughRequest(ctx context.Context) error {
	e := t.env
	return t.stepWhile(ctx, func() bool {
		e.watch.Await(ctx, e.config.Timeout, func() bool { return t.isStopped() || t.attempt.hasEnded() })
		return e.watch.Await(ctx, e.model.Late.Quiet, t.isStopped)
	})
}

func (t *tracer) stepThroughWork(ctx context.Context) error {
	e := t.env
	if e.model.Backlog.WorkQuiet == 0 {
		return nil
	}
	queued, err := e.data.State(ctx)
	if err != nil {
		return err
	}
	t.trace.Queued = &queued
	awaitStop := func() bool { return e.watch.SettleOrHold(ctx, t.backlog.quiet(), t.copies...) }
	return t.backlog.drain(ctx, drainOptions{firstTimer: a, settle: func() error { return t.stepWhile(ctx, awaitStop) }})
}

// stepWhile passes one call after another, until awaitStop reports that no further call has come, or the time is over.
func (t *tracer) stepWhile(ctx context.Context, awaitStop func() bool) error {
	for awaitStop() {
		if err := t.step(ctx); err != nil || time.Now().After(t.deadline) {
			return err
		}
	}
	return nil
}

// step reads the data, and lets the held call pass.
func (t *tracer) step(ctx context.Context) error {
	e := t.env
	// Pause to change any duration that the service stores, so that the model learns that this value varies.
	if !sleep.For(ctx, watch.Tick) {
		return context.Cause(ctx)
	}
	e.watch.Settle(ctx, 0)
	holder := t.copies[slices.IndexFunc(t.copies, e.watch.Holds)]
	c := e.traffic.Held(holder)[0]
	defer e.traffic.Pass(c)
	if e.rules.startsProcess && c.Number == 1 { // a job's processes and connections can be seen only while it runs
		if err := e.network.CheckProxied(a); err != nil {
			return err
		}
		e.facts.HasChildren = e.facts.HasChildren || e.inspector.Scan(a) > 1
	}
	state, err := e.data.State(ctx)
	if err != nil {
		return err
	}
	isQueued := t.trace.Queued != nil
	t.trace.Stops = append(t.trace.Stops, learn.Stop{Place: learn.PlaceOf(&c.Call), Queued: isQueued, State: state})
	if t.attempt.hasEnded() && !isQueued {
		t.trace.Lingers = true
	}
	if t.extendsLeases {
		return e.database.Postpone(ctx, e.watch.Since(c.Sent))
	}
	return nil
}

func (t *tracer) result(ctx context.Context) (_ learn.Trace, err error) {
	t.trace.Run, err = t.env.snapshot(ctx, t.attempt)
	return t.trace, err
}
