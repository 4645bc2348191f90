package copies

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/rig"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// helperInterval is the pause between two runs of a probe or of the load.
const helperInterval = 200 * time.Millisecond

func (p *player) setUp() error {
	failure, err := p.rig.SetUp(p.ctx)
	if failure != "" {
		err = errors.New(failure)
	}
	if err != nil {
		return p.withCause(fmt.Errorf("the set-up failed: %w", err), rig.SetupLog)
	}
	return nil
}

// withCause adds the telling lines of a log, and any advice on TLS, to the failure of a start.
func (p *player) withCause(failure error, log string) error {
	return p.rig.WithTLSAdvice(p.rig.WithLog(failure, log))
}

// checkInvariant returns how the invariant fails, or "" if it holds or there is none.
func (p *player) checkInvariant() (failure string, err error) {
	if failure, err = p.rig.Check(p.ctx, "invariant", p.config.Invariant); err != nil {
		return "", fmt.Errorf("the invariant could not be checked: %w", err)
	}
	return failure, nil
}

// startHelpers starts the load, the probes and the search for connections around the proxies.
func (p *player) startHelpers() error {
	ctx, cancel := context.WithCancel(p.ctx)
	var helpers sync.WaitGroup
	p.stopHelpers = func() { cancel(); helpers.Wait() }
	helpers.Go(func() {
		for sleep.For(ctx, bypassInterval) {
			p.lookForBypass()
		}
	})
	if p.config.Load != "" {
		helpers.Go(func() { p.repeatLoad(ctx) })
	}
	if p.config.Probe == "" {
		return nil
	}
	for _, r := range []*programCopy{p.a, p.b} {
		if p.Alone && p.probe(ctx, r) {
			return errors.New("the probe succeeds although no replica runs, so it proves nothing. Make it send a request to one replica, for example at {port1}, and fail unless that replica does the work")
		}
		helpers.Go(func() { p.repeatProbe(ctx, r) })
	}
	return nil
}

// repeatLoad runs the load again and again. It may fail, as while no copy is ready.
func (p *player) repeatLoad(ctx context.Context) {
	for succeeded, more := false, true; more; more = sleep.For(ctx, helperInterval) {
		failure, err := p.rig.Run(ctx, "load", p.config.Load, p.rig.Values)
		if err == nil && !succeeded {
			succeeded = failure == ""
			p.update(func() { p.loadFails = failure })
		}
	}
}

func (p *player) probe(ctx context.Context, r *programCopy) (works bool) {
	ctx, cancel := p.config.Limited(ctx)
	defer cancel()
	failure, err := p.rig.Run(ctx, "probe-"+r.name, p.config.Probe, r.Direct)
	return failure == "" && err == nil
}

// repeatProbe probes a copy from its first start on. Successes in a row are one stretch.
func (p *player) repeatProbe(ctx context.Context, r *programCopy) {
	s := &stretch{player: p, of: r}
	defer s.close()
	for sleep.For(ctx, helperInterval) {
		if asked := p.now(); p.holds(func() bool { return r.execution != nil }) && p.probe(ctx, r) {
			s.add(sign{from: asked, to: p.now()})
		} else {
			s.close()
		}
	}
}
