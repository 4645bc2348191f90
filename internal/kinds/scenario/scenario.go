// Package scenario is the kind of test that is written in files. It chooses scenarios for backends, and
// proposes each as often as the user wants.
package scenario

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// Test is the part of a test that repeats its named scenarios, and reports each run. It uses up the budget.
func Test(ctx context.Context, t *explore.Test) error {
	return Play(ctx, t, cmp.Or(t.Left(), t.For), nil)
}

// Play is Test with a time for the repeats; 0 means t.Repeats of each. It calls learn, unless that is nil,
// with each trial that has a run.
func Play(ctx context.Context, t *explore.Test, within time.Duration, learn func(*explore.Trial)) error {
	return PlayWith(ctx, t, within, t.Play, learn)
}

// PlayWith is Play with another function in place of [explore.Test.Play].
func PlayWith(ctx context.Context, t *explore.Test, within time.Duration, play func(context.Context, *explore.Trial) (*run.Played, error), learn func(*explore.Trial)) error {
	if len(t.Cases) == 0 {
		return nil
	}
	r := &rounds{Test: t, timed: within > 0, longest: make([]time.Duration, len(t.Cases))}
	kind := Kind(t)
	kind.Time, kind.Least, kind.Next, kind.Play = within, len(t.Cases), r.next, play
	kind.Learn = func(trial *explore.Trial) {
		if i := trial.Data.(int); trial.Fate != explore.Dropped {
			if r.longest[i] = max(r.longest[i], trial.Took, 1); learn != nil {
				learn(trial)
			}
		}
	}
	if !r.timed {
		kind.Planned = len(t.Cases) * t.Repeats
	}
	_, err := t.Search(ctx, kind)
	for i, c := range t.Cases {
		if r.longest[i] == 0 && explore.OutOfTime(ctx) {
			t.DoubtForTime(c.String())
		}
	}
	return err
}

// Kind returns the kind that reports each run of a scenario, in the order of the cases. The caller must set Next.
func Kind(t *explore.Test) explore.Kind {
	return explore.Kind{
		Rules:  explore.Rules{Order: explore.AsProposed, EachRun: true, Retries: slices.Concat(t.Patience(), explore.Alone)},
		Room:   func() int { return cmp.Or(t.Parallel, explore.DefaultParallel()) },
		Assess: nameLease,
	}
}

// nameLease keeps a user who has stated a production lease from believing that a scenario was judged at it.
func nameLease(t *explore.Trial) {
	r := t.Run
	production := t.Spec.ProductionTTL
	elsewhere := production > 0 && production != r.TTL
	if elsewhere && r.Status == reports.Violation && verdict.DependsOnTime(r) {
		r.AtLease = fmt.Sprintf("%v; only generated stories are replayed at the production lease, so check this scenario with --ttl %v", r.TTL, production)
	}
}

// rounds proposes the repeats of a test's cases.
type rounds struct {
	*explore.Test
	timed   bool            // the cases take turns until the time is over
	turn    int             // number of proposals, with those that were left out
	longest []time.Duration // by case; 0 until it has a run
}

func (r *rounds) next(m explore.Moment) (explore.Case, bool) {
	n := len(r.Cases)
	index, repeat := r.turn/r.Repeats, r.turn%r.Repeats
	if r.timed {
		// After the first round, a case is left out if its longest run so far would not fit.
		if r.turn >= n && slices.Min(r.longest) >= m.Left {
			return explore.Case{}, false
		}
		for r.turn >= n && r.longest[r.turn%n] >= m.Left {
			r.turn++
		}
		index, repeat = r.turn%n, r.turn/n
	}
	if index == n {
		return explore.Case{}, false
	}
	r.turn++
	c := r.Cases[index]
	c.Data, c.Repeat = index, repeat
	if c.Player == nil {
		c.Player = player.Player{}
	}
	if !r.SameSeed {
		c.Spec.Seed += int64(repeat)
	}
	return c, true
}
