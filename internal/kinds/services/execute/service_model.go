package execute

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// serviceModeller is the modeller of a service. Its source says where the requests come from.
type serviceModeller struct {
	env    *env
	tools  *tools
	timers *timerWatch
	source requestSource
}

// requestSource makes the serial runs for given requests, or for recorded ones.
type requestSource interface {
	// start is called once, when the copies run.
	start(context.Context) (*Application, error)
	// useRound provides the model of a round.
	useRound(ctx context.Context, round string) error
	// relearn updates the model after a look at a suspected timer. recurred means that the timer is real.
	relearn(ctx context.Context, recurred bool) error
	// adapt returns the failure that counts for a story. recheck is the error of a serial run made after the story, or nil.
	adapt(ctx context.Context, failure, recheck error) error
	// precedents returns the requests whose answers a repair could change. resume returns to the current round after them.
	precedents(race.Repair) (all []precedent, resume func(context.Context) error)
}

func newService(e *env, t *tools) (driver, modeller) {
	x := newExperiments(e, t)
	source := &givenRequests{env: e, tools: t, timers: x.timers, experiments: x}
	return x.driver, &serviceModeller{env: e, tools: t, timers: x.timers, source: source}
}

func newApplication(e *env, t *tools) (driver, modeller) {
	x := newExperiments(e, t)
	source := &recordedRequests{env: e, tools: t, timers: x.timers, experiments: x, fixtures: map[string]fixture{}}
	t.recorded = source
	return x.driver, &serviceModeller{env: e, tools: t, timers: x.timers, source: source}
}

func (m *serviceModeller) start(ctx context.Context) (*Application, error) {
	launcher := m.tools.launcher
	if err := inOrder(ctx, m.env.shell.SetUp, launcher.launchService, launcher.launchDependents, m.tools.client.prepare); err != nil {
		return nil, err
	}
	if err := m.env.learn(ctx, m.env.sender.Titles()); err != nil {
		return nil, err
	}
	return m.source.start(ctx)
}

func (m *serviceModeller) beforeStory(ctx context.Context, round string, moves []scenarios.Move) error {
	if err := m.source.useRound(ctx, round); err != nil || !m.holdsUnknownCall(moves) {
		return err
	}
	// The story comes from an earlier test, which may have run long enough to find a slow timer.
	m.timers.awaitSuspect(ctx, m.env.model.Timers.SlowestPoll())
	if !m.timers.needsLook(ctx) {
		return nil
	}
	if err := m.learnTimer(ctx); err != nil {
		return err
	}
	return m.source.useRound(ctx, round)
}

// holdsUnknownCall reports whether the first move holds back a call that the model does not know.
func (m *serviceModeller) holdsUnknownCall(moves []scenarios.Move) bool {
	if len(moves) == 0 || moves[0].At.Command == "" {
		return false
	}
	command := m.env.secrets.Hide(moves[0].At.Command)
	isHeld := func(c *servicelog.Call) bool { return c.Command == command && c.Number == moves[0].At.Number }
	return !slices.ContainsFunc(m.env.model.Steps(), isHeld)
}

func (m *serviceModeller) learnTimer(ctx context.Context) error {
	recurred, err := m.timers.lookAtSuspect(ctx)
	if err != nil {
		return err
	}
	return m.source.relearn(ctx, recurred)
}

// afterStory discards a story during which an unknown timer may have worked.
func (m *serviceModeller) afterStory(ctx context.Context, s *oracle.Story, failure error) error {
	if s.Incidents != nil {
		m.timers.excuseLateWork()
	}
	if !m.timers.needsLook(ctx) {
		return failure
	}
	return cmp.Or(m.learnTimer(ctx), oracle.Missed("%v", errTimer))
}

// afterAll waits for a timer that sleeps before its first tick, because the stories may have ended sooner.
func (m *serviceModeller) afterAll(ctx context.Context) error {
	m.timers.awaitFirstTick(ctx)
	if !m.timers.needsLook(ctx) {
		return nil
	}
	return m.learnTimer(ctx)
}

// afterVerdict checks whether a missed story is due to state in the copies. For example, a rate limit may begin only
// now, and keep the request from the call that the story waits for.
func (m *serviceModeller) afterVerdict(ctx context.Context, s *oracle.Story, failure error) error {
	e := m.env
	canRecheck := !m.tools.restorer.replacesCopies && !e.tainted && e.copies.Runs(a)
	var recheck error
	if canRecheck && errors.Is(failure, oracle.ErrMissed) {
		recheck = m.tools.serial.repeat(ctx, a, s.Requests[0].Index)
	}
	return m.source.adapt(ctx, failure, recheck)
}
