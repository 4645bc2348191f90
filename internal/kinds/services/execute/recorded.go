package execute

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// recordedRequests is the requestSource for --tests and --browse. Each round gets a model of its own.
type recordedRequests struct {
	env         *env
	tools       *tools
	timers      *timerWatch
	experiments *experiments

	app    Application
	points []*contents.Point // the data before each recorded request, and after the last
	busy   []string          // the companions that worked during the tests

	round        string             // the round that the model belongs to, or ""
	current      fixture            // the one that was entered last
	fixtures     map[string]fixture // the fixture that has worked for each candidate, by the candidate's name
	shared       sharedRuns
	vainRestarts int  // how many restarts in a row have not removed an obstacle
	hasNewCopies bool // the copies have had no request since such a restart
}

// fixture is one or two recorded requests, with the data in which they begin.
type fixture struct {
	requests []*routes.Request
	data     *contents.Point
}

func (r *recordedRequests) relearn(context.Context, bool) error {
	r.round = "" // the next story makes a new model
	r.shared = sharedRuns{}
	return nil
}

// adapt prefers the error of the recheck to the story's failure, so that this error becomes the round's obstacle.
func (*recordedRequests) adapt(_ context.Context, failure, recheck error) error {
	return cmp.Or(recheck, failure)
}

func (r *recordedRequests) useRound(ctx context.Context, round string) error {
	if round == "" || round == r.round {
		return nil
	}
	r.round = ""
	name, withFaults := strings.CutSuffix(round, move.WithFaults)
	c, err := r.app.candidate(name)
	if err != nil {
		return err
	}
	if err := r.withRemedies(ctx, c, func() error { return r.trySamples(ctx, c, withFaults) }); err != nil {
		return err
	}
	r.round = round
	r.vainRestarts = 0
	return nil
}

// withRemedies calls makeModel, and calls it again if a new timer or an untracked table has shown up. After any other
// obstacle it tries new copies, because a cache or a rate limit in their memory may be the cause.
func (r *recordedRequests) withRemedies(ctx context.Context, c candidate.Candidate, makeModel func() error) error {
	const mostRestarts = 3
	failure := makeModel()
	if r.timers.needsLook(ctx) {
		_, failure = r.timers.lookAtSuspect(ctx)
		r.shared = sharedRuns{} // the timer may have worked during those runs
		if failure == nil {
			failure = makeModel()
		}
	} else if errors.Is(failure, errUntracked) {
		failure = makeModel()
	}
	isResult := errors.Is(failure, candidate.ErrNoRace) || errors.Is(failure, candidate.ErrNotAimed)
	isObstacle := failure != nil && ctx.Err() == nil && !isResult
	isWorthRestart := r.env.startsQuickly() || c.Type == candidate.Self // without its own race, a route is lost
	if !isObstacle || !isWorthRestart || r.vainRestarts >= mostRestarts {
		return failure
	}
	r.vainRestarts++
	if err := r.env.copies.Stop(a, b); err != nil {
		return err
	}
	r.hasNewCopies = true
	return makeModel()
}

// trySamples makes the model from the first sample of c that allows one. If none does, it returns the first obstacle.
// Without an obstacle, the error is a candidate.ErrNoRace.
func (r *recordedRequests) trySamples(ctx context.Context, c candidate.Candidate, withFaults bool) error {
	if f, known := r.fixtures[c.Name]; known {
		return r.makeModel(ctx, f, withFaults)
	}
	if c.Type == candidate.Sequence {
		return r.trySequences(ctx, c, withFaults)
	}
	if c.Type.IsDerived() && c.Samples != nil {
		return r.tryAims(ctx, c, withFaults)
	}
	var obstacle, noRace error
	for samples := c.Samples; len(samples) > 0 && ctx.Err() == nil; {
		f, err := r.fixtureOf(ctx, c, samples[0])
		if err == nil {
			err = r.makeModel(ctx, f, withFaults)
		}
		switch {
		case err == nil:
			r.fixtures[c.Name] = f
			return nil
		case errors.Is(err, candidate.ErrNoRace):
			noRace = cmp.Or(noRace, err)
		default:
			obstacle = cmp.Or(obstacle, err)
		}
		samples = samples[0].Alternatives(samples[1:], errors.Is(err, errIndependent))
	}
	return cmp.Or(context.Cause(ctx), obstacle, noRace, errors.New(c.Obstacle))
}

func (r *recordedRequests) fixtureOf(ctx context.Context, c candidate.Candidate, sample candidate.Sample) (f fixture, err error) {
	f = r.recordedFixture(sample)
	if c.Type == candidate.LastUnit {
		f.data, err = r.findLastUnit(ctx, f)
	}
	return f, err
}

// recordedFixture returns the requests of a sample with their starting data.
func (r *recordedRequests) recordedFixture(sample candidate.Sample) fixture {
	f := fixture{requests: sample.Requests, data: r.points[sample.Data.Index]}
	if sample.Undone {
		f.data = f.data.Without(r.points[sample.Requests[0].Index+1])
	}
	for _, undone := range sample.Undo {
		f.data = f.data.Without(r.points[undone.Index+1])
	}
	return f
}

// findLastUnit repeats a request until it is refused, and returns the data before its last success.
func (r *recordedRequests) findLastUnit(ctx context.Context, f fixture) (beforeSuccess *contents.Point, _ error) {
	e := r.env
	if r.shared.of(f, 0).isUnlimited {
		return nil, candidate.ErrNoRace
	}
	if err := r.enter(ctx, f); err != nil {
		return nil, err
	}
	var search candidate.LastUnitSearch
	for {
		before, err := e.checkpoints.Save(ctx)
		if err != nil {
			return nil, err
		}
		e.beginRun()
		try, err := r.sendAlone(ctx, 0, f.requests[0])
		if err != nil {
			return nil, err
		}
		switch search.Add(try.run, e.model.Answers.FailsAlone(try.attempt.Request)) {
		case candidate.UsedUp:
			return beforeSuccess, nil
		case candidate.NoLastUnit:
			return nil, candidate.ErrNoRace
		}
		beforeSuccess = before
	}
}

// load restores the data of a fixture, and chooses its requests. It leaves the model alone.
func (r *recordedRequests) load(ctx context.Context, f fixture) error {
	e := r.env
	err := e.checkpoints.Return(ctx, f.data)
	if errors.Is(err, contents.ErrLocked) { // an earlier request has left a transaction open
		if err := e.copies.Stop(a, b); err != nil {
			return err
		}
		err = e.checkpoints.Return(ctx, f.data)
	}
	if err != nil {
		return err
	}
	if err := r.tools.launcher.revive(ctx); err != nil {
		return err
	}
	r.timers.excuseLateWork()
	e.sender.UseRecorded(f.requests)
	return nil
}

// enter loads a fixture, and begins an empty model for its requests.
func (r *recordedRequests) enter(ctx context.Context, f fixture) error {
	e := r.env
	if err := r.load(ctx, f); err != nil {
		return err
	}
	r.current = f
	r.experiments.driver.confirmed = map[string]bool{}
	var begin learn.Begin
	for _, recorded := range f.requests {
		begin.Titles = append(begin.Titles, recorded.Route)
		if recorded.Steps != nil {
			begin.Sequences = true
			begin.Operations = append(begin.Operations, recorded.Label)
		}
		if recorded.Change != "" {
			begin.Changes = append(begin.Changes, e.secrets.Hide(recorded.Change))
		}
	}
	if err := e.learn(ctx, begin, r.timers.idle); err != nil {
		return err
	}
	return r.tools.restorer.restore(ctx)
}
