package search

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
)

const (
	// singleFaultsBudget is the default budget of a suite with single faults. It includes all
	// other runs.
	singleFaultsBudget = 50 * time.Second
	// singleFaultsLeast is the minimum time for single faults, even if other runs have used up
	// the default budget.
	singleFaultsLeast = 15 * time.Second
)

// Suite tests a lock in real time. It checks the user's adapter, runs the cases of a plan, repeats
// those with single_faults with one more fault each, and plays generated stories.
type Suite struct {
	batch.Plan
	SinglesParallel int  // runs with single faults or stories at a time; 0 means as many as suit the machine
	Exhaustive      bool // see Stories

	Coverage []reports.Coverage // of each search with generated stories

	Program ProgramResult // if the only case has a whole program

	// Runs with single faults, and stories, that are not passed to done.
	Passed int // single faults that passed; the stories that passed reach done as one run
	Alike  int // those that failed like an earlier one

	singles    []batch.Case
	scenarios  int      // number of scenarios among singles
	skipped    []string // scenarios that cannot be repeated, for Untested
	unreadable string   // why the messages are only chunks, or ""
	made       int      // number of singles with a run
	tried      int      // number of singles whose run was not inconclusive
}

// Display shows the progress of a suite.
type Display interface {
	// Expect announces the next runs: their number or 0, and when the last one begins, if that is known.
	Expect(total int, deadline time.Time)
	// Follow is called when a run begins; see batch.Plan.
	Follow(batch.Case, int) batch.Follower
}

// HasSingleFaults reports whether the suite tries single faults. It then spends its budget on
// those, and not on repeats.
func (s *Suite) HasSingleFaults() bool {
	return slices.ContainsFunc(s.Cases, func(c batch.Case) bool { return c.Scenario.SingleFaults })
}

// Generates reports whether the suite plays generated stories. It then spends its budget on those.
func (s *Suite) Generates() bool { return slices.ContainsFunc(s.Cases, batch.Case.Generated) }

// TestsProgram reports whether the suite tests a whole program, which is then its only case.
func (s *Suite) TestsProgram() bool { return s.Cases[0].Spec.Program != nil }

// Total returns the number of runs before the single faults, or 0 if it is not known yet.
func (s *Suite) Total() int {
	if s.Budget > 0 && !s.HasSingleFaults() || s.Generates() {
		return 0
	}
	return len(s.Cases) * s.Repeat
}

// Run calls done with each run of the plan, and with one run for each way in which single faults
// break the lock. If no single fault proves anything, one of these runs follows, so that the suite
// is inconclusive. If the adapter is wrong, the only run is the one that shows it.
func (s *Suite) Run(ctx context.Context, show Display, done func(*reports.Run, batch.Judgement)) (batch.Outcome, error) {
	p, until := s.Plan, time.Now().Add(cmp.Or(s.Budget, singleFaultsBudget))
	p.Cache, p.Patient = servers.NewCache(), true
	defer p.Cache.Close()
	if s.TestsProgram() {
		return s.testProgram(ctx, p, show, done)
	}
	wrong, err := p.CheckAdapter(ctx)
	if err != nil {
		return batch.Outcome{}, err
	}
	if wrong != nil {
		done(wrong, batch.Judgement{Word: string(wrong.Status)})
		return batch.Outcome{Cut: true}, nil
	}
	p.Follow = show.Follow
	outcome, err := s.runScenarios(ctx, p, until, show, done)
	if err == nil && !outcome.Cut {
		outcome.Cut, err = s.tellStories(ctx, p, until, show, done)
	}
	return outcome, err
}

// runScenarios runs the cases that have a scenario, and tries their single faults until some time.
func (s *Suite) runScenarios(ctx context.Context, p batch.Plan, until time.Time, show Display, done func(*reports.Run, batch.Judgement)) (batch.Outcome, error) {
	p.Cases = slices.DeleteFunc(slices.Clone(p.Cases), batch.Case.Generated)
	if s.Total() == 0 && !s.Generates() {
		show.Expect(0, time.Now().Add(p.Budget))
	} else {
		p.Budget = 0
		show.Expect(len(p.Cases)*p.Repeat, time.Time{})
	}
	if len(p.Cases) == 0 {
		return batch.Outcome{}, nil
	}
	outcome, err := p.Run(ctx, func(c batch.Case, r *reports.Run, judgement batch.Judgement) {
		s.addSingleFaults(c, r)
		done(r, judgement)
	})
	if err != nil || outcome.Cut || len(s.singles) == 0 {
		return outcome, err
	}
	if least := time.Now().Add(singleFaultsLeast); s.Budget == 0 && until.Before(least) {
		until = least
	}
	show.Expect(len(s.singles), until)
	p.Parallel, p.Command = cmp.Or(s.SinglesParallel, 2*batch.DefaultParallel()), nil
	p.Keep = []reports.Status{reports.Violation, reports.Error, reports.Inconclusive}
	singles := search{plan: p, until: until, least: fewestTrials, errorsFail: true, findAll: true, Outcome: outcome}
	err = s.trySingleFaults(ctx, &singles, done)
	return singles.Outcome, err
}

// tellStories plays the generated stories of each case, and reports whether findings cut them short.
// If there is a budget, they share the time that is left of it evenly.
func (s *Suite) tellStories(ctx context.Context, p batch.Plan, until time.Time, show Display, done func(*reports.Run, batch.Judgement)) (cut bool, err error) {
	cases := slices.DeleteFunc(slices.Clone(p.Cases), func(c batch.Case) bool { return !c.Generated() })
	p.Parallel, p.Command = s.SinglesParallel, nil
	for i := range len(cases) * p.Repeat {
		c, deadline := cases[i/p.Repeat], time.Time{}
		c.Spec.Seed += int64(i % p.Repeat)
		if s.Budget > 0 {
			p.Budget = max(1, time.Until(until)/time.Duration(len(cases)*p.Repeat-i))
			deadline = time.Now().Add(p.Budget)
		}
		show.Expect(0, deadline)
		result, err := Stories{Spec: c.Spec, Plan: p, Exhaustive: s.Exhaustive}.Run(ctx, func(f *Finding) { done(f.Run, p.Expect.Judge(f.Case, f.Run)) })
		s.addStories(c, result, done)
		cut = cut || result.Cut
		if err != nil || ctx.Err() != nil || cut && p.FailFast {
			return cut, err
		}
	}
	return cut, nil
}

// testProgram plays the stories of a whole program.
func (s *Suite) testProgram(ctx context.Context, p batch.Plan, show Display, done func(*reports.Run, batch.Judgement)) (_ batch.Outcome, err error) {
	p.Follow = show.Follow
	test := Program{Spec: p.Cases[0].Spec, Plan: p, Expect: func(stories int) { show.Expect(stories, time.Time{}) }}
	s.Program, err = test.Run(ctx, func(f *Finding) { done(f.Run, p.Expect.Judge(f.Case, f.Run)) })
	s.addStories(p.Cases[0], s.Program.Result, done)
	return batch.Outcome{Cut: s.Program.Cut}, err
}

// addStories counts the stories of a case, and passes the run that stands for those that passed to done.
func (s *Suite) addStories(c batch.Case, result Result, done func(*reports.Run, batch.Judgement)) {
	if c := result.Coverage; c != nil {
		s.Coverage = append(s.Coverage, *c)
		s.Alike += max(0, c.Failed-len(result.Findings))
	}
	if r := result.Summary; r != nil {
		if s.Command != nil {
			r.Replay = s.Command(c)
		}
		judgement := s.Expect.Judge(c, r)
		judgement.Word = reports.Stories(r.Coverage.Passed()) + " " + judgement.Word
		done(r, judgement)
	}
}

// addSingleFaults adds the cases that repeat a run with one more fault each.
func (s *Suite) addSingleFaults(c batch.Case, r *reports.Run) {
	if !c.Scenario.SingleFaults || r.Repeat > 1 {
		return
	}
	messages := wire.Recorded(r.History)
	faults := realTimeFaults(c.Scenario, messages)
	if len(faults) == 0 || r.Status == reports.Violation || r.Status == reports.Error {
		s.skipped = append(s.skipped, "single faults in "+r.Scenario)
		return
	}
	s.scenarios, s.unreadable = s.scenarios+1, cmp.Or(s.unreadable, wire.Unreadable(messages))
	c.Spec.TTL = r.TTL // longer, if the machine was too slow
	for _, f := range faults {
		one := c
		one.Scenario = run.WithFaults(c.Scenario, f)
		s.singles = append(s.singles, one)
	}
}

// trySingleFaults neither shrinks nor repeats its findings: one fault is the least, and one
// violation fails the suite.
func (s *Suite) trySingleFaults(ctx context.Context, in *search, done func(*reports.Run, batch.Judgement)) error {
	shuffle(s.singles, s.Cases[0].Spec.Seed)
	in.next = each(s.singles)
	in.tried = func(t trial) {
		switch {
		case t.first:
			done(t.run, t.Judgement)
		case t.run.Status == reports.Pass:
			s.Passed++
		case t.run.Status != reports.Inconclusive:
			s.Alike++
		}
	}
	err := in.run(ctx)
	s.made, s.tried = in.counted, in.counted-int(in.inconclusive.Load())
	if in.unproved != nil {
		done(in.unproved, s.Expect.Judge(batch.Case{}, in.unproved))
	}
	return err
}

// Covered says how many of the single faults were tried.
func (s *Suite) Covered() string {
	if len(s.singles) == 0 {
		return "Single faults: none tried, because lockcheck saw no messages between the clients and the lock in any run without violations"
	}
	text := fmt.Sprintf("Single faults: tried %s that can hit a message in %s", share(s.tried, len(s.singles)), reports.Counted(s.scenarios, "scenario"))
	if s.unreadable != "" {
		text += "\nnote: " + s.unreadable
	}
	return text
}

// Untested returns the single faults and the pairs that were not tested.
func (s *Suite) Untested() []string {
	all := append(s.untestedFaults(), s.Program.Untested...)
	for _, c := range s.Coverage {
		if missing := c.Untested(); missing != "" {
			all = append(all, missing)
		}
	}
	return all
}

func (s *Suite) untestedFaults() []string {
	switch left := len(s.singles) - s.tried; {
	case !s.HasSingleFaults() || s.tried > 0 && left == 0:
		return s.skipped
	case s.tried == 0:
		return []string{"single faults"}
	case s.made < len(s.singles):
		return append(s.skipped, fmt.Sprintf("%d of %d single faults (use a longer --budget to try more)", left, len(s.singles)))
	default:
		return append(s.skipped, fmt.Sprintf("%d of %d single faults", left, len(s.singles)))
	}
}
