package execute

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
)

// itemTracer holds a worker back at each call for its first item, and reads the data there.
type itemTracer struct {
	env      *env
	item     learn.FirstItem
	previous normalize.State // the data at the previous stop
	patience time.Duration   // the worker must be silent for at least this long before the trace ends
}

func (t *itemTracer) run(ctx context.Context) (err error) {
	e := t.env
	e.beginRun()
	e.data.ResetAge()
	// The worker must not take the item before the loaded queue has been read.
	e.traffic.Hold(a, func(c *traffic.Call, reply bool) bool { return !reply || c.Polled })
	defer e.traffic.Release(a)
	if err := e.load(ctx); err != nil {
		return err
	}
	if t.previous, err = e.data.State(ctx); err != nil {
		return err
	}
	t.item.Loaded = t.previous.Changes
	e.traffic.Hold(a, func(c *traffic.Call, reply bool) bool { return !c.Background && reply == c.Polled })
	for began := time.Now(); time.Since(began) < e.config.Timeout && e.copies.Runs(a) && ctx.Err() == nil; {
		finished := false
		if e.watch.Await(ctx, 5*moment, func() bool { return e.watch.Holds(a) }) {
			err = t.step(ctx, e.traffic.Held(a)[0])
		} else {
			finished, err = t.isFinished(ctx)
		}
		if finished || err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// step reads the data, and lets the held call pass.
func (t *itemTracer) step(ctx context.Context, held *traffic.Call) error {
	e := t.env
	defer e.traffic.Pass(held)
	c := e.traffic.Read(held)
	if c.Background || c.Number > mostTraced {
		return nil
	}
	e.watch.Settle(ctx, 0)
	now, err := e.data.State(ctx)
	if err != nil {
		return err
	}
	stop := learn.Stop{Place: learn.PlaceOf(&c.Call), State: now}
	if c.Polled { // a poll is held at its answer, when it has already changed the data
		stop.State = t.previous
	}
	t.item.Stops = append(t.item.Stops, stop)
	t.item.During = append(t.item.During, now.Changes)
	t.previous = now
	return nil
}

// isFinished reports whether the worker has been silent for long enough after its last call.
func (t *itemTracer) isFinished(ctx context.Context) (_ bool, err error) {
	e := t.env
	if t.item.Run, err = e.snapshot(ctx); err != nil || len(t.item.Stops) == 0 {
		return false, err
	}
	needed := max(t.patience, e.model.Worker.SilenceAfter(t.item))
	activity := e.traffic.Activity(a, 0)
	if activity.Open > 0 { // the server is slow, or the call blocks on purpose
		needed += 2 * second
	}
	silence := min(time.Since(t.previous.Time), e.watch.Since(activity.Last))
	return silence > needed && !e.copies.Runnable(a), nil
}
