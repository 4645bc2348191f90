package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/copies"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// storiesPerProcessor is the default for a program. Its stories wait a lot, but start processes all the time.
const storiesPerProcessor = 3

// Program tests a whole program. Two controls come first: one copy at a time, and two without a
// fault. Then come faults during its work, and overtaking at each request. The overtaking shows at
// which requests the program holds its lock, and the last stories inject faults there.
type Program struct {
	Spec run.Spec // with a Program
	// Plan says how to make runs. A Budget ends the search early, or extends it to faults at all
	// requests. FailFast ends it at the first finding.
	Plan batch.Plan
	// Expect is called with the number of the next stories.
	Expect func(stories int)
}

// ProgramResult is the result of the test of a program.
type ProgramResult struct {
	Result
	Answers  []Answer // nil unless the program passed its first control
	Untested []string
	Notes    []string
}

// UnclearError means that the description of a program lacks something that the test needs.
type UnclearError struct{ error }

// programTest is one test of a program.
type programTest struct {
	Program
	ProgramResult
	stories  copies.Plan
	parallel int
	until    time.Time // the end of the budget, or zero
	found    func(*Finding)
	total    programTally
	guarded  []int // indexes of the requests at which A held the lock
}

// outcome is the run of a story.
type outcome struct {
	copies.Story
	run *reports.Run
	log *worklog.Log // nil if the story could not begin
}

// Run calls found with each finding. The result is valid even after an error.
func (p Program) Run(ctx context.Context, found func(*Finding)) (ProgramResult, error) {
	began, config := time.Now(), *p.Spec.Program
	p.Spec.Program = &config // the controls add to it
	t := &programTest{Program: p, stories: p.Spec.ProgramPlan(), found: found}
	t.parallel = cmp.Or(config.Parallel, storiesPerProcessor*runtime.GOMAXPROCS(0))
	if p.Plan.Budget > 0 {
		t.until = began.Add(p.Plan.Budget)
	}
	if passed, err := t.alone(ctx); !passed {
		t.Cut = true
		return t.ProgramResult, err
	}
	err := t.explore(ctx)
	t.Coverage, t.Answers = &t.total.Coverage, t.total.answers(&config)
	t.Summary = t.total.summary(&config, time.Since(began))
	return t.ProgramResult, err
}

// alone plays the first control, and learns from it. It reports whether the search can go on.
func (t *programTest) alone(ctx context.Context) (passed bool, err error) {
	c := t.Spec.Program
	changed := c.WatchFolder(t.Plan.Out)
	t.Expect(0)
	o, err := t.playOne(ctx, t.stories.Alone())
	if o.run == nil {
		return false, err
	}
	if o.run.Status != reports.Pass {
		t.report(o)
		return false, err
	}
	var ends bool
	if c.Learnt, t.stories.Requests, ends = copies.Learn(o.log); ends && !c.Once { // with its payload
		c.Once, c.Learnt.Takes = true, 0
		return t.alone(ctx)
	}
	if c.TTL == 0 {
		if c.TTL, err = worklog.ShownLease(t.stories.Requests, c.Timeout); err != nil {
			return false, UnclearError{err}
		}
		if t.Spec.TTL = c.TTL; c.TTL > 0 {
			t.Notes = append(t.Notes, fmt.Sprintf("the program's requests show a lease of %v; if that is wrong, state it with --ttl", c.TTL))
		}
	}
	if file := changed(); file != "" && c.Parallel == 0 {
		t.parallel = 1
		t.Notes = append(t.Notes, fmt.Sprintf("the stories ran one at a time, because they all write to %s; with such files in {dir}, several can run at once", file))
	}
	t.total.Planned++
	t.total.count(o)
	return true, err
}

// playOne plays a story while no other is in progress. It plays it again if lockcheck stalled.
func (t *programTest) playOne(ctx context.Context, story copies.Story) (o outcome, err error) {
	for range repeats {
		stalled := false
		err = errors.Join(discard(o), t.play(ctx, []copies.Story{story}, 1, time.Time{}, func(played outcome) {
			o, stalled = played, verdict.Stall(played.run.History) >= played.run.TTL/2
		}))
		if err != nil || !stalled || o.run.Status != reports.Inconclusive {
			break
		}
	}
	return o, err
}

// play plays stories, and begins none after a time, unless that is zero.
func (t *programTest) play(ctx context.Context, stories []copies.Story, parallel int, until time.Time, done func(outcome)) error {
	p, next := t.Plan, 0
	p.Cases, p.Repeat, p.Budget, p.Parallel, p.Command, p.Patient = nil, 1, 0, parallel, nil, false
	p.Keep, p.Expect = []reports.Status{reports.Violation, reports.Error, reports.Inconclusive}, batch.Unviolated{}
	p.Next = func() (batch.Case, bool) {
		if next == len(stories) || !until.IsZero() && time.Now().After(until) {
			return batch.Case{}, false
		}
		next++
		return batch.Case{Scenario: stories[next-1].Scenario, Spec: t.Spec}, true
	}
	_, err := p.Run(ctx, func(c batch.Case, r *reports.Run, _ batch.Judgement) {
		story := stories[slices.IndexFunc(stories, func(s copies.Story) bool { return s.Scenario == c.Scenario })]
		kept := *r // with its history
		done(outcome{story, &kept, worklog.Read(r.History.Other)})
	})
	return err
}

func discard(o outcome) error {
	if o.run == nil {
		return nil
	}
	return os.RemoveAll(o.run.Dir)
}

// explore plays the stories with two copies.
func (t *programTest) explore(ctx context.Context) error {
	story := t.stories.Control()
	t.total.plan([]copies.Story{story})
	control, err := t.playOne(ctx, story)
	if control.run == nil || err != nil {
		return err
	}
	if !control.run.Status.Conclusive() {
		t.total.countUnproved(control)
		t.report(control)
		t.Cut = true
		return nil
	}
	if err := t.judge(ctx, control, true); err != nil {
		return err
	}
	overtakings, left := t.stories.Overtakings()
	stories := append(t.stories.DuringWork(), overtakings...)
	if len(t.Findings) > 0 && t.Findings[0].Property == checker.Mutex && t.Findings[0].Run.Primary().Cause != checker.OutlivedLease {
		t.total.plan(stories)
		t.Notes = append(t.Notes, "no fault was tried, because two copies work at once even without one")
		return nil
	}
	if left > 0 {
		t.Untested = append(t.Untested, fmt.Sprintf("overtaking at %d repeated requests", left))
	}
	if len(t.stories.Requests) >= copies.MostRequests {
		t.Untested = append(t.Untested, fmt.Sprintf("requests after the first %d", copies.MostRequests))
	}
	if err := t.playAll(ctx, stories); err != nil {
		return err
	}
	return t.exploreRequests(ctx)
}

// exploreRequests plays the likeliest faults at requests, and with a budget all others.
func (t *programTest) exploreRequests(ctx context.Context) error {
	likeliest, more := t.stories.AtRequests(t.guarded)
	err := t.playAll(ctx, likeliest)
	if err != nil || len(more) == 0 {
		return err
	}
	if t.until.IsZero() {
		t.Untested = append(t.Untested, fmt.Sprintf("%d more faults at single requests (--budget tries them)", len(more)))
		return nil
	}
	shuffle(more, t.Spec.Seed)
	return t.playAll(ctx, more)
}

// playAll plays stories and judges them. It repeats those that prove nothing, with fewer
// stories at a time.
func (t *programTest) playAll(ctx context.Context, stories []copies.Story) error {
	t.total.plan(stories)
	for chance, parallel := range []int{t.parallel, max(1, t.parallel/storiesPerProcessor)} {
		var unproved []copies.Story
		// With FailFast, the stories stop at a violation, which may turn out to be none.
		for played := 1; played > 0 && len(stories) > 0 && !t.Cut && ctx.Err() == nil; stories = stories[played:] {
			var all []outcome
			t.Expect(len(stories))
			err := t.play(ctx, stories, parallel, t.until, func(o outcome) { all = append(all, o) })
			for _, o := range all {
				if o.run.Status.Conclusive() || chance > 0 && ctx.Err() == nil {
					err = errors.Join(err, t.judge(ctx, o, parallel == 1))
					continue
				}
				unproved, err = append(unproved, o.Story), errors.Join(err, discard(o))
			}
			if played = len(all); err != nil {
				return err
			}
		}
		stories = unproved
		t.total.Stories, t.total.Unproved = t.total.Stories+len(unproved), t.total.Unproved+len(unproved)
	}
	return nil
}

func (t *programTest) report(o outcome) {
	f := newFinding(batch.Case{Scenario: o.Scenario, Spec: t.Spec}, o.run)
	f.symptom = likeness(o)
	t.Findings = append(t.Findings, f)
	t.Cut = t.Cut || t.Plan.FailFast && o.run.Status == reports.Violation
	t.found(f)
}
