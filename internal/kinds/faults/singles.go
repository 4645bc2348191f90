package faults

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
)

const (
	// singlesTime is the time for single faults and the runs before them, if the test has no budget.
	singlesTime = 50 * time.Second
	// singlesLeast is the part of that time that single faults get in any case.
	singlesLeast = 15 * time.Second
)

// HasSingles reports whether one of the cases asks for single faults.
func HasSingles(cases []explore.Case) bool {
	return slices.ContainsFunc(cases, func(c explore.Case) bool { return c.Scenario.SingleFaults })
}

// Singles is the part of a test that runs its named scenarios, and then repeats those with single_faults with
// one more fault each. The scenarios leave the budget to single faults and to generated stories, if there are any.
func Singles(ctx context.Context, t *explore.Test) error {
	if !HasSingles(t.Cases) && len(t.Subjects) == 0 {
		return scenario.Test(ctx, t)
	}
	began, s := time.Now(), &singles{}
	err := scenario.Play(ctx, t, 0, s.add)
	if !HasSingles(t.Cases) {
		return err
	}
	outcome := &explore.Outcome{Total: &explore.Total{}}
	if err == nil && !t.Result.Cut && len(s.cases) > 0 {
		// One fault is the least, and one violation fails the test. So nothing is shrunk or confirmed.
		explore.Spread(s.cases, t.Cases[0].Spec.Seed, func(c explore.Case) string { return theme(c.Scenario.Messages[len(c.Scenario.Messages)-1]) })
		outcome, err = t.Search(ctx, explore.Kind{
			Rules: explore.Rules{
				Time: cmp.Or(t.Left(), max(singlesLeast, singlesTime-time.Since(began))), Least: explore.FewestVerdicts,
				Order: explore.AsProposed, Retries: slices.Concat(t.Patience(), explore.Alone),
			},
			Planned: len(s.cases), Next: explore.Each(s.cases...), Assess: assessSingle,
			Room: func() int { return cmp.Or(t.Crowd, 2*explore.DefaultParallel()) },
		})
	}
	s.conclude(&t.Result, outcome.Stories, outcome.Stories-outcome.Unproved)
	return err
}

// assessSingle keeps the findings of scenarios apart.
func assessSingle(t *explore.Trial) {
	assess(t)
	t.Group = fmt.Sprint(t.Run.Scenario, t.Symptom, t.Run.Violated())
}

// assess is for all cases with added faults. Such a fault may miss its moment, so an inconclusive run is no
// failure. Other faults may break a property for another cause, so the property is the symptom.
func assess(t *explore.Trial) {
	switch t.Run.Status {
	case reports.Inconclusive:
		t.Symptom, t.Doubts = "", t.Doubts&explore.Slow
	case reports.Violation:
		t.Symptom = t.Run.Primary().Name
	}
}

// singles collects the cases with single faults.
type singles struct {
	cases      []explore.Case
	scenarios  int      // number of scenarios among them
	skipped    []string // scenarios that cannot be repeated
	unreadable string   // why the messages are only chunks, or ""
}

// add adds the cases that repeat a run with one more fault each.
func (s *singles) add(t *explore.Trial) {
	if !t.Scenario.SingleFaults || t.Repeat > 0 {
		return
	}
	messages := wire.Recorded(t.Run.History)
	faults := realTimeFaults(t.Scenario, messages)
	if len(faults) == 0 || t.Run.Status == reports.Violation || t.Run.Status == reports.Error {
		s.skipped = append(s.skipped, "single faults in "+t.Run.Scenario)
		return
	}
	s.scenarios, s.unreadable = s.scenarios+1, cmp.Or(s.unreadable, wire.Unreadable(messages))
	for _, f := range faults {
		c := t.Case // its lease is longer if the machine was too slow
		c.Scenario, c.Generated = run.WithFaults(c.Scenario, f), true
		s.cases = append(s.cases, c)
	}
}

// conclude says how many of the single faults were made, and how many of them were tried with a verdict.
func (s *singles) conclude(r *explore.Result, made, tried int) {
	all := len(s.cases)
	switch {
	case r.Cut:
	case all == 0:
		r.Covered = append(r.Covered, "Single faults: none tried, because lockcheck saw no messages between the clients and the lock in any run without violations")
	default:
		r.Covered = append(r.Covered, fmt.Sprintf("Single faults: tried %s that can hit a message in %s", share(tried, all), reports.Counted(s.scenarios, "scenario")))
		if s.unreadable != "" {
			r.Covered = append(r.Covered, "note: "+s.unreadable)
		}
	}
	switch {
	case tried == 0:
		s.skipped = []string{"single faults"}
	case made < all:
		s.skipped = append(s.skipped, fmt.Sprintf("%d of %d single faults (use a longer --budget to try more)", all-tried, all))
	case tried < all:
		s.skipped = append(s.skipped, fmt.Sprintf("%d of %d single faults", all-tried, all))
	}
	r.Untested = append(r.Untested, s.skipped...)
}
