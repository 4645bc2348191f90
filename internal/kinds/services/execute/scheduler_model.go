package execute

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

func (d *scheduler) makeModel(ctx context.Context) error {
	if err := d.daemon.startAlone(ctx, "the next tick is due"); err != nil {
		return err
	}
	if err := inOrder(ctx, d.learnPeriod, d.env.checkTracking); err != nil {
		return err
	}
	d.env.tried()
	return d.learnCalls(ctx)
}

// learnPeriod passes snapshots of the data to the model, until the model knows the period and the effects of a tick.
func (d *scheduler) learnPeriod(ctx context.Context) error {
	e := d.env
	e.traffic.Begin()
	limit := e.config.Timeout + second
	for began := time.Now(); e.model.Period == 0 && time.Since(began) <= limit; sleep.For(ctx, moment) {
		if err := inOrder(ctx, d.glimpse, e.database.Discover); err != nil {
			return err
		}
		if err := d.daemon.requireRunning(); err != nil {
			return err
		}
		if e.model.Ticks.Grows() {
			limit = normalize.FewestTicks*e.config.Timeout + second
		}
	}
	if err := e.network.CheckProxied(a); err != nil {
		return err
	}
	if e.model.Period == 0 {
		return learn.Inconclusive("within %v, one replica did not add rows, move an amount or call {api} in %d ticks. "+
			"Let a scheduler tick every second or two for this test. "+
			"A worker needs --load, a service --request, and any other daemon {payload}, --probe or --work",
			limit.Round(time.Second), normalize.FewestTicks)
	}
	e.traffic.MarkBackground(e.model.IsPollAmong(e.calls()))
	return nil
}

func (d *scheduler) glimpse(ctx context.Context) error {
	state, err := d.env.data.State(ctx)
	if err != nil {
		return err
	}
	return d.env.learn(ctx, learn.Glimpse{State: state})
}

// learnCalls passes the calls of one tick to the model. It waits for two ticks, because the first may already have begun.
func (d *scheduler) learnCalls(ctx context.Context) error {
	e := d.env
	for range 2 {
		e.traffic.Begin()
		if _, err := d.awaitTick(ctx, nil); err != nil {
			return err
		}
		sleep.For(ctx, e.model.Period/5)
	}
	run, err := e.snapshot(ctx)
	if err != nil {
		return err
	}
	if err := e.learn(ctx, learn.Tick{Run: run}); err != nil {
		return err
	}
	return e.requireInvariant(ctx, "the ticks of one replica")
}
