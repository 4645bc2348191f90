package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"time"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

const (
	// singleFaultsBudget is the default of --budget for scenarios with single faults. It
	// includes all other runs.
	singleFaultsBudget = 50 * time.Second
	// singleFaultsLeast is the minimum time for single faults, even if other runs have used up
	// the default budget.
	singleFaultsLeast = 15 * time.Second
	// fewestSingleFaults are tried however short the budget is.
	fewestSingleFaults = 4
)

// singleFaults are runs that repeat scenarios with one more fault each.
type singleFaults struct {
	until     time.Time     // no run begins after this time
	least     time.Duration // minimum time for these runs; it may postpone until
	parallel  int           // see batch.Plan
	skipped   []string      // scenarios that cannot be repeated, for untested
	scenarios int           // number of scenarios to repeat
	cases     []batch.Case
	made      int // number of cases with a run
	tried     int // number of cases whose run was not inconclusive

	passed int // number of runs that passed; they are not listed
	alike  int // number of runs that are not listed because they fail like an earlier one
}

// plan adds the cases that repeat a run with one more fault each.
func (s *singleFaults) plan(c batch.Case, r *reports.Run) error {
	if !c.Scenario.SingleFaults || r.Repeat > 1 {
		return nil
	}
	c.Spec.TTL = r.TTL // longer, if the machine was too slow
	cases, err := c.WithSingleFaults(r)
	if len(cases) == 0 || r.Status == reports.Violation || r.Status == reports.Error {
		s.skipped = append(s.skipped, "single faults in "+r.Scenario)
		return err
	}
	s.scenarios++
	s.cases = append(s.cases, cases...)
	return nil
}

// String says how many of the faults were tried.
func (s *singleFaults) String() string {
	if len(s.cases) == 0 {
		return "Single faults: none tried, because lockcheck saw no messages between the clients and the lock in any run without violations"
	}
	tried := fmt.Sprintf("all %d", len(s.cases))
	if s.tried < len(s.cases) {
		tried = fmt.Sprintf("%d of %d", s.tried, len(s.cases))
	}
	return fmt.Sprintf("Single faults: tried %s that can hit a message in %s", tried, reports.Counted(s.scenarios, "scenario"))
}

// untested returns the tests that [reports.Answer] must list as missing.
func (s *singleFaults) untested() []string {
	switch left := len(s.cases) - s.tried; {
	case s.until.IsZero() || s.tried > 0 && left == 0:
		return s.skipped
	case s.tried == 0:
		return []string{"single faults"}
	case s.made < len(s.cases):
		return append(s.skipped, fmt.Sprintf("%d of %d single faults (use a longer --budget to try more)", left, len(s.cases)))
	default:
		return append(s.skipped, fmt.Sprintf("%d of %d single faults", left, len(s.cases)))
	}
}

// trySingleFaults makes the runs with single faults, and lists each kind of failure once. If no
// run proves anything, it lists one of them, so that the suite is inconclusive.
func (o *output) trySingleFaults(ctx context.Context) error {
	s := &o.singles
	if len(s.cases) == 0 {
		return nil
	}
	// There may not be enough time for all of them, so try them in random order.
	rng := rand.New(rand.NewPCG(uint64(o.plan.flags.Seed), 0))
	rng.Shuffle(len(s.cases), func(i, j int) { s.cases[i], s.cases[j] = s.cases[j], s.cases[i] })
	if least := time.Now().Add(s.least); s.until.Before(least) {
		s.until = least
	}
	p := o.plan.Plan
	p.Cases, p.Repeat, p.Budget, p.Parallel, p.Until, p.Least = s.cases, 1, 0, s.parallel, s.until, fewestSingleFaults
	p.Expect, p.Command = batch.Gate{AllowInconclusive: true}, nil
	listed := map[string]bool{}
	var unproved *reports.Run
	var errs []error
	discard := func(r *reports.Run) { errs = append(errs, os.RemoveAll(r.Dir)) } // there may be hundreds of folders
	shows := liveOptions{total: len(s.cases), deadline: s.until, counts: o.manner.failure, reported: true}
	outcome, err := o.runPlan(ctx, p, shows, func(_ batch.Case, r *reports.Run, judgement batch.Judgement) {
		kind := fmt.Sprint(r.Scenario, r.Status, r.Violated(), len(verdict.Crashes(r)) > 0)
		s.made++
		if r.Status != reports.Inconclusive {
			s.tried++
		}
		switch {
		case r.Status == reports.Inconclusive && unproved == nil:
			unproved = r
		case r.Status == reports.Inconclusive:
			discard(r)
		case r.Status == reports.Pass:
			s.passed++
			discard(r)
		case listed[kind]:
			s.alike++
			discard(r)
		default:
			listed[kind] = true
			o.done(r, judgement)
		}
	})
	o.Repeated, o.TooSlow = append(o.Repeated, outcome.Repeated...), append(o.TooSlow, outcome.TooSlow...)
	if unproved != nil && s.tried == 0 {
		o.done(unproved, o.plan.Expect.Judge(batch.Case{}, unproved))
	} else if unproved != nil {
		discard(unproved)
	}
	return errors.Join(append(errs, err)...)
}
