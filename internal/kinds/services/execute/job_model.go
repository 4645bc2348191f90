package execute

import (
	"context"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func (j *job) makeModel(ctx context.Context) error {
	e := j.env
	e.sender.UseJob()
	if err := e.learn(ctx, learn.Begin{Titles: []string{"starts"}}); err != nil {
		return err
	}
	if e.config.Invariant != "" && e.config.ByWork() && !e.readsAllServers() {
		return learn.Inconclusive("lockcheck cannot read all its servers")
	}
	if err := inOrder(ctx, j.tools.launcher.launchDependents, j.track, j.runFirst); err != nil {
		return err
	}
	e.tried()
	if err := j.tools.serial.trace(ctx, 0); err != nil {
		return err
	}
	if e.facts.HasChildren {
		e.inspector.ExpectChildren()
	}
	return inOrder(ctx, j.runInTurn, j.advanceNumbers, e.learnServers)
}

func checkSerialRun(_ *env, x *attempt, nth int) error {
	if x.Outcome == servicelog.Unknown {
		return fmt.Errorf("run %d of the program fails without a second replica: %s", nth, x.Reply.Said)
	}
	return nil
}

func (j *job) track(ctx context.Context) error {
	if j.env.config.Contained() { // the init scripts and the migrations of a compose file run only once
		return j.env.data.Track(ctx, contents.OpenPrepared)
	}
	return j.env.data.Track(ctx, contents.OpenWhole)
}

func (j *job) runFirst(ctx context.Context) error {
	first, err := j.tools.serial.alone(ctx, 0)
	if err != nil {
		return err
	}
	if r := first.Requests[0]; r.Status != learn.Succeeded {
		return j.env.inspector.WithLog(fmt.Errorf("the program fails without a second replica: %s", r.Reply.Said), a)
	}
	if err := j.env.requireInvariant(ctx, "one run"); err != nil {
		return err
	}
	return j.env.learn(ctx, learn.FirstRun{Run: first})
}

func (j *job) runInTurn(ctx context.Context) error {
	many, err := j.tools.serial.run(ctx, sequence{first: b, order: make([]int, learn.MostRuns)})
	if err != nil {
		return err
	}
	if err := j.env.requireInvariant(ctx, "several runs in turn"); err != nil {
		return err
	}
	two, err := j.tools.serial.run(ctx, sequence{first: a, order: []int{0, 0}})
	if err != nil {
		return err
	}
	return j.env.learn(ctx, learn.RunsInTurn{Many: many, Two: two})
}

// advanceNumbers runs the job with its sequences and counters advanced, so that the model learns which numbers are generated.
func (j *job) advanceNumbers(ctx context.Context) error {
	m := j.env.model
	run, err := j.runAdvanced(ctx)
	if err != nil {
		return err
	}
	o := learn.Advanced{Run: run}
	for _, counter := range m.Filter.Counters(m.Serial(0).State) {
		if !slices.Contains(counter.Key, contents.KeyColumn) { // only a counter in a key can be advanced
			continue
		}
		shifted, err := j.runAdvanced(ctx, counter)
		if err != nil {
			return err
		}
		o.Shifted = append(o.Shifted, learn.Shifted{Run: shifted, Counter: counter})
	}
	return j.env.learn(ctx, o)
}

func (j *job) runAdvanced(ctx context.Context, counters ...contents.Change) (learn.Run, error) {
	if err := j.tools.restorer.restore(ctx); err != nil {
		return learn.Run{}, err
	}
	if err := j.env.database.Advance(ctx, counters...); err != nil {
		return learn.Run{}, err
	}
	return j.tools.serial.sendOne(ctx, 0, a)
}
