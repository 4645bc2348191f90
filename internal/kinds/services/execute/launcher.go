package execute

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/processes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// launcher starts copies, and keeps the traffic in step with them.
type launcher struct {
	env        *env
	used       map[string]bool  // the copies that have been sent a request since their start
	lastStart  time.Time        // of any copy but A, which stories restart
	startCalls servicelog.Calls // what the copies have sent while they started
}

// launch replaces the processes of a copy, and waits until the copy is ready.
func (l *launcher) launch(ctx context.Context, name string) error {
	e := l.env
	if err := errors.Join(context.Cause(ctx), e.copies.Stop(name), e.traffic.Drop(name)); err != nil {
		return err
	}
	e.traffic.Admit(name)
	delete(l.used, name)
	began := time.Now()
	if err := e.copies.Start(ctx, name, l.signsOf(ctx, name)); err != nil {
		return err
	}
	if slices.Contains(e.copies.Names(), name) { // Start removes an optional companion that has failed
		e.awaitIdle(ctx, name, e.config.Timeout/4) // many servers open their port before they load the application
	}
	if name != a {
		l.lastStart = time.Now()
	}
	l.startCalls = append(l.startCalls, e.traffic.TakeUnasked()...)
	if !servicelog.IsCompanion(name) {
		e.facts.Start = time.Since(began)
	}
	return nil
}

func (l *launcher) signsOf(ctx context.Context, name string) processes.Signs {
	e := l.env
	since := e.traffic.Now()
	hasCalled := func() bool {
		return len(e.traffic.Sent(name, func(c *traffic.Call, _ bool) bool { return c.Sent > since })) > 0
	}
	return processes.Signs{
		HasCalled: hasCalled,
		AwaitCall: func() { e.watch.AwaitSleep(ctx, name, 2*second, e.config.Timeout, hasCalled) },
	}
}

// launchEach starts the chosen copies one after another, because each may migrate the schema.
func (l *launcher) launchEach(ctx context.Context, chosen func(name string) bool) error {
	for _, name := range l.env.copies.Names() {
		if !chosen(name) {
			continue
		}
		if err := l.launch(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// launchService starts the companions that the service depends on, and then A and B.
func (l *launcher) launchService(ctx context.Context) error {
	if err := l.launchEach(ctx, l.env.copies.StartsFirst); err != nil {
		return err
	}
	return l.launchEach(ctx, func(name string) bool { return !servicelog.IsCompanion(name) })
}

// launchDependents starts whatever needs a ready copy of the program under test.
func (l *launcher) launchDependents(ctx context.Context) error {
	if err := l.env.copies.StartDependents(ctx); err != nil {
		return err
	}
	return l.launchEach(ctx, func(name string) bool { return servicelog.IsCompanion(name) && !l.env.copies.StartsFirst(name) })
}

// revive starts the copies that have ended.
func (l *launcher) revive(ctx context.Context) error {
	return l.launchEach(ctx, func(name string) bool { return !l.env.copies.Runs(name) })
}
