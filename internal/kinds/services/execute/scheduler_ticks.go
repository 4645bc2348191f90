package execute

import (
	"context"
	"math"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// This file waits for the ticks of a scheduler. The argument s is nil outside a story.

// awaitPunctualTick waits for two ticks that are one period apart, which shows that the scheduler has caught up.
// Copies with separate timers may never tick like that, so a few ticks of any kind end the wait too.
// The result is false if the ticks have stopped, or after an error.
func (d *scheduler) awaitPunctualTick(ctx context.Context, s *story) (bool, error) {
	e := d.env
	for range normalize.FewestTicks {
		previous := d.lastTick
		if ticked, err := d.awaitTick(ctx, s); !ticked {
			return false, err
		}
		if s != nil && s.observed.Interrupted {
			s.noteTakeover(e.traffic.Now(), d.lastWriter())
		}
		periods := float64(d.lastTick.Sub(previous)) / float64(e.model.Period)
		if math.Abs(periods-1) <= normalize.Jitter {
			break
		}
	}
	_, err := e.watch.Poll(ctx, e.model.Period/3, func() (bool, error) { return d.daemon.areIdle(ctx, a, b) })
	return err == nil, err
}

func (d *scheduler) lastWriter() string {
	if write := d.env.calls().With(servicelog.Writes).Last(); write != nil {
		return write.Copy
	}
	return b
}

// awaitTick waits for the next tick. In a story, it also restarts the copies that end.
func (d *scheduler) awaitTick(ctx context.Context, s *story) (bool, error) {
	before, err := d.env.changes(ctx)
	if err != nil {
		return false, err
	}
	if s == nil {
		return d.awaitEffects(ctx, before, d.daemon.stuckLimit(Pace{}), func() (bool, error) { return false, nil })
	}
	return d.awaitEffects(ctx, before, d.daemon.stuckLimit(s.pace), func() (bool, error) { return false, d.daemon.supervise(ctx, s, a, b) })
}

// awaitEffects reports whether the data gains all effects of a tick within limit, compared with before. stop may end the wait early.
func (d *scheduler) awaitEffects(ctx context.Context, before normalize.Changes, limit time.Duration, stop func() (bool, error)) (bool, error) {
	for began := time.Now(); time.Since(began) < limit && ctx.Err() == nil; sleep.For(ctx, moment) {
		if stopped, err := stop(); stopped || err != nil {
			return false, err
		}
		now, err := d.env.changes(ctx)
		if err != nil {
			return false, err
		}
		if d.env.model.Ticks.Ticked(before, now) {
			d.lastTick = time.Now()
			return true, nil
		}
	}
	return false, context.Cause(ctx)
}
