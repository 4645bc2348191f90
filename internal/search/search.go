// Package search looks for stories and faults that break a lock. It generates cases, tries them,
// shrinks those that fail, and confirms the result. [Stories] generates whole stories. [Suite],
// [Simulation] and [Hunt] add faults to named scenarios, with one loop. They differ in the cases that
// they generate, and in how often a violation must return.
package search

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Finding is a case that fails.
type Finding struct {
	batch.Case              // with as few faults as the search could confirm
	Run        *reports.Run // a run of the case that failed, or else of the case before it was shrunk
	Property   string       // the violated property; "" if the run ended in an error
	Rate                    // of the violation in repeated runs

	symptom string // of a generated story
}

func newFinding(c batch.Case, r *reports.Run) *Finding {
	f := &Finding{Case: c, Run: r}
	if r.Status == reports.Violation {
		f.Property = r.Primary().Name
	}
	return f
}

// Source returns the scenario file of the finding.
func (f *Finding) Source() []byte {
	if f.Scenario.Source == nil {
		return scenarios.MovesFile(f.Scenario)
	}
	return f.Scenario.Source
}

// trial is the run of a generated case.
type trial struct {
	batch.Case
	batch.Judgement
	run   *reports.Run
	first bool // it is a finding: it failed, and not like an earlier trial
}

// search is one search. Of the folders that plan.Keep allows, it leaves those of its findings and
// that of unproved.
type search struct {
	plan batch.Plan                          // how to make runs
	next func(number int) (batch.Case, bool) // generates the cases, from number 0

	until time.Time // when the time for trials is over
	least int       // number of conclusive trials that the search wants even after that time

	errorsFail bool // a run that ends in an error is a finding
	findAll    bool // the trials continue after a finding
	insist     bool // the trials continue after a finding that was not confirmed
	shrinkBy   Rule // when a smaller case shows the violation; the zero value turns shrinking off
	confirmBy  Rule // when a finding is confirmed; the zero value accepts it as it is

	tried    func(trial)       // called with each trial, in order
	progress func(line string) // may be nil

	begun, inconclusive atomic.Int64
	counted             int  // number of trials that have ended
	exhausted           bool // next has no more cases

	findings []*Finding
	unproved *reports.Run // the first inconclusive trial, if no trial proved anything
	stopped  int          // number of trials that could not end, because virtual time stood still
	batch.Outcome
}

// each generates the given cases.
func each(all []batch.Case) func(int) (batch.Case, bool) {
	return func(number int) (c batch.Case, ok bool) {
		if number < len(all) {
			return all[number], true
		}
		return c, false
	}
}

// fewestTrials is the usual value of search.least.
const fewestTrials = 4

// run searches until it has a finding, or no case or no time is left. The findings are valid even
// after an error.
func (s *search) run(ctx context.Context) error {
	for ctx.Err() == nil && s.hasTime() && !s.exhausted {
		found, err := s.try(ctx)
		s.findings = append(s.findings, found...)
		if err != nil {
			return err
		}
		for _, f := range found {
			if err := s.reduce(ctx, f); err != nil {
				return err
			}
		}
		if len(found) == 0 {
			continue
		}
		if f := found[0]; s.insist && f.Hits < s.confirmBy.Hits {
			s.tell(fmt.Sprintf("only %d of %d repeated runs showed the violation: the search continues", f.Hits, f.Runs))
			continue
		}
		break
	}
	return nil
}

// hasTime reports whether another trial may begin. On a busy machine, the time may be over before
// any trial has proved something.
func (s *search) hasTime() bool {
	const attempts = 5 // for each of the least trials
	begun, least := s.begun.Load(), int64(s.least)
	return time.Now().Before(s.until) || begun-s.inconclusive.Load() < least && begun < attempts*least
}

// generate returns the next case to try.
func (s *search) generate() (c batch.Case, ok bool) {
	if s.exhausted || !s.hasTime() {
		return c, false
	}
	if c, ok = s.next(int(s.begun.Load())); ok {
		s.begun.Add(1)
	}
	s.exhausted = !ok
	return c, ok
}

// try runs generated cases, and returns one finding for each kind of failure. The trials count in
// the order of the cases, so that the same seed gives the same finding.
func (s *search) try(ctx context.Context) (found []*Finding, err error) {
	p := s.plan
	p.Next, p.FailFast, p.Expect = s.generate, p.FailFast || !s.findAll, batch.Gate{AllowInconclusive: true}
	known := map[string]bool{}
	var errs []error
	outcome, err := p.Run(ctx, func(c batch.Case, r *reports.Run, judgement batch.Judgement) {
		t := trial{Case: c, Judgement: judgement, run: r}
		fails := r.Status == reports.Violation || r.Status == reports.Error && s.errorsFail
		if len(found) > 0 && !s.findAll || ctx.Err() != nil && r.Status != reports.Violation {
			errs = append(errs, os.RemoveAll(r.Dir)) // the run was in progress when the trials ended
			return
		}
		if fails {
			kind := fmt.Sprint(r.Scenario, r.Status, r.Violated(), len(verdict.Crashes(r)) > 0)
			t.first, known[kind] = !known[kind], true
		}
		if t.first {
			found = append(found, newFinding(c, r))
		}
		errs = append(errs, s.count(t))
		s.tried(t)
	})
	s.Repeated, s.TooSlow = append(s.Repeated, outcome.Repeated...), append(s.TooSlow, outcome.TooSlow...)
	if unmade, ok := err.(interface{ Unwrap() []error }); ok {
		for _, err := range unmade.Unwrap() {
			switch {
			case errors.Is(err, bubble.ErrStopped):
				s.stopped++
			case errors.Is(err, bubble.ErrLeft) && len(found) > 0: // the finding matters more
			default:
				return found, err
			}
		}
		err = nil
	}
	return found, errors.Join(append(errs, err)...)
}

// count counts a trial, and removes the folders that nobody needs: there may be thousands.
func (s *search) count(t trial) (err error) {
	s.counted++
	if t.run.Status == reports.Inconclusive {
		s.inconclusive.Add(1)
		if s.counted == 1 {
			s.unproved = t.run
			return nil
		}
	} else if s.unproved != nil {
		err, s.unproved = os.RemoveAll(s.unproved.Dir), nil
	}
	if t.first {
		return err
	}
	return errors.Join(err, os.RemoveAll(t.run.Dir))
}

func (s *search) tell(line string) {
	if s.progress != nil {
		s.progress(line)
	}
}
