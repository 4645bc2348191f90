package search

import (
	"context"
	"errors"
	"os"
	"slices"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/reports"
)

// Rule says how often to repeat a case. The repeats stop early once the first Within runs can no
// longer have enough hits.
type Rule struct {
	Runs   int // how many runs to make
	Hits   int // how many of the first Within runs must show the violation
	Within int
}

// Rate says how many of the repeated runs showed the violation.
type Rate struct{ Hits, Runs int }

// apply calls once as often as the rule says, or until ctx ends.
func (rule Rule) apply(ctx context.Context, once func() (hit bool, err error)) (rate Rate, err error) {
	for rate.Runs < rule.Runs && rate.Hits+max(rule.Within-rate.Runs, 0) >= rule.Hits && ctx.Err() == nil {
		hit, err := once()
		if err != nil || ctx.Err() != nil {
			return rate, err
		}
		rate.Runs++
		if hit {
			rate.Hits++
		}
	}
	return rate, nil
}

// repeat repeats a case with its seed, one run at a time, and counts the runs that violate a
// property; "" means any. If keep is set, it returns the first of them with its folder.
func repeat(ctx context.Context, p batch.Plan, c batch.Case, property string, rule Rule, keep bool) (rate Rate, kept *reports.Run, err error) {
	p.Cases, p.Repeat, p.Parallel, p.Expect = []batch.Case{c}, 1, 1, batch.Gate{}
	rate, err = rule.apply(ctx, func() (hit bool, removed error) {
		p.Keep = []reports.Status{} // keep no folder
		if keep && kept == nil {
			p.Keep, p.NoMessages = []reports.Status{reports.Violation}, false
		}
		_, err := p.Run(ctx, func(_ batch.Case, r *reports.Run, _ batch.Judgement) {
			hit = r.Status == reports.Violation && (property == "" || slices.Contains(r.Violated(), property))
			if hit && r.Dir != "" {
				kept = r
			} else {
				removed = os.RemoveAll(r.Dir)
			}
		})
		if errors.Is(err, bubble.ErrStopped) || errors.Is(err, bubble.ErrLeft) {
			err = nil // this run has no result, but others may
		}
		return hit, errors.Join(err, removed)
	})
	return rate, kept, err
}

// reduce shrinks a violation, and measures how often the result shows it.
func (s *search) reduce(ctx context.Context, f *Finding) (err error) {
	if f.Property == "" || s.confirmBy == (Rule{}) {
		return nil
	}
	if len(f.Spec.Faults) > 0 { // from here on, the random schedule is part of the scenario
		if f.Scenario, err = run.Compose(f.Scenario, f.Spec); err != nil {
			return err
		}
		f.Spec.Faults = nil
	}
	if s.shrinkBy == (Rule{}) {
		return s.confirm(ctx, f)
	}
	found := *f
	trail, err := s.shrink(ctx, found)
	if err != nil {
		return err
	}
	return stepBack(ctx, trail, func(c candidate) (confirmed bool, err error) {
		if f.Scenario, err = c.scenario(found); err == nil {
			err = s.confirm(ctx, f)
		}
		return f.Hits >= s.confirmBy.Hits, err
	})
}

// confirm measures the rate of a finding. The first run that shows it replaces the finding's run.
func (s *search) confirm(ctx context.Context, f *Finding) (err error) {
	var again *reports.Run
	if f.Rate, again, err = repeat(ctx, s.plan, f.Case, f.Property, s.confirmBy, true); again != nil {
		err, f.Run = errors.Join(err, os.RemoveAll(f.Run.Dir)), again
	}
	return err
}

// stepBack confirms the last candidate of a trail. If the violation is too rare, that candidate was
// accepted by luck, and stepBack goes back halfway to the start of the trail.
func stepBack[T any](ctx context.Context, trail []T, confirm func(T) (bool, error)) error {
	for at := len(trail) - 1; ; at /= 2 {
		if confirmed, err := confirm(trail[at]); confirmed || err != nil || at == 0 || ctx.Err() != nil {
			return err
		}
	}
}

// OnRealServers repeats a finding of a simulation in real time. client is the command of the
// clients; nil means the backend's own. The result has no Run if no run showed a violation.
func (f Finding) OnRealServers(ctx context.Context, p batch.Plan, client []string, rule Rule) (_ *Finding, err error) {
	f.Spec.Runtime, f.Spec.Client = run.LocalRuntime, client
	if f.Rate, f.Run, err = repeat(ctx, p, f.Case, "", rule, true); f.Run != nil {
		f.Property = f.Run.Primary().Name
	}
	return &f, err
}
