// Package batch has the result of the deprecated method Trials.Batch of package mutants.
package batch

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// Plan is a test of named scenarios.
type Plan struct {
	explore.Test
	Repeat     int              // runs of each case
	Keep       []reports.Status // statuses of the runs that keep their folders; nil means all. Other runs have no Dir
	NoMessages bool             // see run.Options

	// Next, unless it is nil, replaces Cases, Repeat and Budget: each case runs once, until Next returns
	// false. Next is not called concurrently.
	Next func() (explore.Case, bool)
	// Follow, unless it is nil, replaces Progress. Follow is called when a run in real time begins, with the
	// run's number in the plan, from 1.
	Follow func(explore.Case, int) explore.Follower
}

// Run calls done for each run, one at a time and in the order of the cases.
func (p Plan) Run(ctx context.Context, done func(explore.Case, *reports.Run, explore.Judgement)) (*explore.Result, error) {
	p.Repeats, p.OnRun = p.Repeat, func(t *explore.Trial) { done(t.Case, t.Run, t.Judgement) }
	if p.Follow != nil {
		p.Progress = following(p.Follow)
	}
	if p.Next != nil {
		p.Budget = 0
		return p.Test.Run(ctx, p.playNext)
	}
	return p.Test.Run(ctx, p.playCases)
}

// CheckAdapter returns the run in which [scenario.CheckAdapter] finds a mistake, or nil.
func (p Plan) CheckAdapter(ctx context.Context) (wrong *reports.Run, err error) {
	quick := explore.Test{Cases: p.Cases, Out: p.Out, Cache: p.Cache, OnRun: func(t *explore.Trial) { wrong = t.Run }}
	_, err = quick.Run(ctx, scenario.CheckAdapter)
	return wrong, err
}

// Replaying is [scenario.Replaying] for a plan.
func (p Plan) Replaying(dir string, rec *run.Recorded) Plan {
	p.Test = scenario.Replaying(p.Test, dir, rec, player.Player{})
	return p
}

func (p Plan) playCases(ctx context.Context, t *explore.Test) error {
	return scenario.PlayWith(ctx, t, cmp.Or(t.Left(), t.For), p.play(t), nil)
}

func (p Plan) playNext(ctx context.Context, t *explore.Test) error {
	kind, more := scenario.Kind(t), true
	kind.Play = p.play(t)
	// A search asks again after the last case. It also asks after it has stopped, which would use up a case.
	kind.Next = func(explore.Moment) (c explore.Case, ok bool) {
		if more {
			c, more = p.Next()
		}
		c.Player = cmp.Or[run.Player](c.Player, player.Player{})
		return c, more
	}
	kind.Learn = func(trial *explore.Trial) {
		if trial.Fatal || t.FailFast && trial.Fate == explore.Failed {
			more, t.Result.Cut = false, true
		}
	}
	_, err := t.Search(ctx, kind)
	return err
}

// play returns a function like [explore.Test.Play] that obeys NoMessages and Keep.
func (p Plan) play(t *explore.Test) func(context.Context, *explore.Trial) (*run.Played, error) {
	return func(ctx context.Context, trial *explore.Trial) (*run.Played, error) {
		o := t.Options(trial.Case)
		o.NoMessages, o.Watch = p.NoMessages, trial.Observe
		played, err := run.Play(ctx, trial.Scenario, o)
		if err == nil && p.Keep != nil && !slices.Contains(p.Keep, played.Status) {
			played.Keep = func() (*reports.Run, error) { return played.Run, played.Discard() }
		}
		return played, err
	}
}

// following is a display of progress that shows only runs.
type following func(explore.Case, int) explore.Follower

func (f following) Follow(c explore.Case, place int) explore.Follower { return f(c, place) }
func (following) Begin(int, time.Time, bool)                          {}
func (following) Step(string, time.Duration)                          {}
func (following) Shrunk(explore.Case)                                 {}
