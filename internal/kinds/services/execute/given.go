package execute

import (
	"cmp"
	"context"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
)

// givenRequests is the requestSource for --request. All requests share one model.
type givenRequests struct {
	env         *env
	tools       *tools
	timers      *timerWatch
	experiments *experiments
	watchedIdle bool // the current model knows what the idle copies do
}

func (g *givenRequests) start(ctx context.Context) (*Application, error) {
	return nil, inOrder(ctx, g.env.track, g.makeModel)
}

func (*givenRequests) useRound(_ context.Context, round string) error { return requireOnlyRound(round) }

func (g *givenRequests) relearn(ctx context.Context, recurred bool) error {
	if recurred {
		if err := inOrder(ctx, g.forgetModel, g.makeModel); err != nil {
			return withoutModel(cmp.Or(context.Cause(ctx), err))
		}
	}
	return withoutModel(g.env.completeModel(ctx))
}

// adapt makes each later restore restart the copies if serial runs have disagreed, because the copies may keep state in memory.
// The story then counts as missed, and is played again.
func (g *givenRequests) adapt(ctx context.Context, failure, recheck error) error {
	difference := g.memoryDifference(cmp.Or(recheck, failure))
	if difference == "" {
		return failure
	}
	g.tools.restorer.replacesCopies = true
	return cmp.Or(g.env.learn(ctx, learn.Remembers{Difference: difference}), oracle.Missed("%s", difference))
}

// memoryDifference returns how the serial runs in err have disagreed, if new copies for each run are worth a try. Otherwise it returns "".
func (g *givenRequests) memoryDifference(err error) string {
	if g.tools.restorer.replacesCopies || !g.env.startsQuickly() {
		return ""
	}
	return learn.DifferenceIn(err)
}

func (g *givenRequests) forgetModel(ctx context.Context) error {
	begin := g.env.sender.Titles()
	begin.Fresh = g.tools.restorer.replacesCopies
	return g.env.learn(ctx, begin)
}

// makeModel makes the serial runs. It begins again if it finds a further timer, or state in the copies.
func (g *givenRequests) makeModel(ctx context.Context) error {
	failure := g.timers.during(ctx, g.makeRuns)
	for g.timers.needsLook(ctx) {
		if _, err := g.timers.lookAtSuspect(ctx); err != nil {
			return err
		}
		if err := g.forgetModel(ctx); err != nil {
			return err
		}
		failure = g.timers.during(ctx, g.makeRuns)
	}
	if difference := g.memoryDifference(failure); difference != "" {
		failure = g.makeRunsOnNewCopies(ctx, difference)
	}
	if failure != nil {
		return failure
	}
	return inOrder(ctx, g.env.learnServers, g.experiments.findProcessLock, g.experiments.countIdleLocks)
}

func (g *givenRequests) makeRunsOnNewCopies(ctx context.Context, difference string) error {
	g.tools.restorer.replacesCopies = true
	if err := g.forgetModel(ctx); err != nil {
		return err
	}
	if err := g.env.learn(ctx, learn.Remembers{Difference: difference}); err != nil {
		return err
	}
	return inOrder(ctx, g.tools.restorer.restore, g.makeRuns)
}

func (g *givenRequests) makeRuns(ctx context.Context) error {
	warmB := func(ctx context.Context) error { return g.tools.serial.warm(ctx, b) }
	err := inOrder(ctx, g.learnIdle, g.tryAllFirst, g.env.advanceSequences, warmB, g.experiments.traceAll, g.runPairs)
	if err != nil || !g.tools.restorer.replacesCopies {
		return err
	}
	return g.experiments.eachRequest(ctx, g.tryApart)
}

// learnIdle watches the idle copies only if there is a sign of timers. Otherwise tryFirst decides whether to watch them.
func (g *givenRequests) learnIdle(ctx context.Context) error {
	e := g.env
	g.watchedIdle = true
	switch {
	case g.timers.idle.Calls != nil:
		return e.learn(ctx, g.timers.idle)
	case len(e.calls()) > 0, g.tools.restorer.replacesCopies, len(e.companions()) > 0:
		return g.timers.watchAtFirst(ctx)
	}
	g.watchedIdle = false
	return e.learn(ctx, learn.Idle{})
}

func (g *givenRequests) tryAllFirst(ctx context.Context) error {
	if err := g.experiments.eachRequest(ctx, g.tryFirst); err != nil || g.tools.restorer.replacesCopies {
		return err
	}
	return g.timers.checkStartCalls(ctx)
}

// runPairs makes the serial runs of all pairs. It repeats them if a restore between them has missed a change.
func (g *givenRequests) runPairs(ctx context.Context) error {
	runs, err := g.experiments.runAllPairs(ctx)
	if err != nil {
		return err
	}
	missed, err := g.env.data.Prove(ctx)
	if err == nil && missed {
		runs, err = g.experiments.runAllPairs(ctx)
	}
	if err != nil {
		return err
	}
	return g.experiments.learnFromRuns(ctx, runs, g.tools.serial.alone)
}

// tryApart sends request i to A and then to B, so that the model can check whether two copies behave like one.
func (g *givenRequests) tryApart(ctx context.Context, i int) error {
	e := g.env
	if err := g.tools.restorer.restore(ctx); err != nil {
		return err
	}
	onA, err := g.tools.client.ask(ctx, i, a)
	if err != nil {
		return err
	}
	if err := e.endLeases(ctx); err != nil {
		return err
	}
	onB, err := g.tools.client.ask(ctx, i, b)
	if err != nil {
		return err
	}
	run, err := e.snapshot(ctx, onA, onB)
	if err != nil {
		return err
	}
	return e.learn(ctx, learn.Apart{Run: run})
}
