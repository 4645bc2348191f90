// Package programs is the kind of test for a whole program. Two controls come first: one copy at a time,
// and two without a fault. Then come faults during its work, and overtaking at each request. The overtaking
// shows at which requests the program holds its lock, and the last stories inject faults there.
package programs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/copies"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// storiesPerProcessor is the default for a program. Its stories wait a lot, but start processes all the time.
const storiesPerProcessor = 3

// afterStalls are the retries of a story that is played alone.
var afterStalls = []explore.Retry{{For: explore.Stalled}, {For: explore.Stalled}}

// confirm accepts one return.
var confirm = explore.Quorum{Runs: 3, Hits: 1, Enough: true, Alone: true, Retries: afterStalls}

// UnclearError means that the description of a program lacks something that the test needs.
type UnclearError struct{ error }

// ErrService means that the program has turned out to be a service. The test's subject then describes it as one.
var ErrService = errors.New("the program is a service")

// PlanOf returns the plan for the program of a spec, before anything is known about it. It is the player too.
func PlanOf(s run.Spec) copies.Plan {
	return copies.Plan{Config: s.Program, HasServer: !run.Serverless(s)}
}

// search is the stories of one program.
type search struct {
	test     *explore.Test
	spec     run.Spec
	plan     copies.Plan
	parallel int
	tally

	waiting   []copies.Story
	later     []func() []copies.Story // each makes stories when all earlier ones have ended
	guarded   []int                   // indexes of the requests at which A held the lock
	twoAtOnce bool                    // two copies work at once even without a fault
	damaged   bool                    // the invariant fails even without a fault
	examined  string                  // the symptom of the trial that any repeats are for
	rare      bool                    // it has failed in a story with a fault, and not in the repeats
}

// Test is the part of a test whose only subject is a program. A budget ends it early, or extends it to
// faults at all requests.
func Test(ctx context.Context, t *explore.Test) error {
	s := &search{test: t, spec: t.Subjects[0], tally: newTally()}
	s.spec.Program = new(*s.spec.Program) // the controls add to it
	s.plan, s.parallel = PlanOf(s.spec), cmp.Or(s.spec.Program.Parallel, storiesPerProcessor*runtime.GOMAXPROCS(0))
	alone, err := s.alone(ctx)
	if alone == nil {
		return err
	}
	s.expect(s.plan.Alone(), s.plan.Control())
	played := []*explore.Trial{alone}
	control, err := t.Once(ctx, s.caseOf(s.plan.Control()), afterStalls, s.assess)
	if control != nil {
		control.Fatal, played = !control.Run.Status.Conclusive(), append(played, control)
	}
	if control != nil && !control.Fatal {
		s.later = append(s.later, s.duringWork, s.atLikeliest, s.atOthers)
	}
	_, failed := t.Search(ctx, explore.Kind{
		Rules: explore.Rules{
			Time: t.Left(), Order: explore.AsProposed, Shrink: confirm, Confirm: confirm,
			Retries: []explore.Retry{{For: explore.ProvedLittle, Most: max(1, s.parallel/storiesPerProcessor), Last: true}},
		},
		Played: played, Next: s.next, Room: func() int { return s.parallel }, Smaller: []explore.Pass{s.withoutFault},
		Notice: s.notice, Assess: s.assess, Learn: s.learn, Conclude: s.conclude,
	})
	return errors.Join(err, failed)
}

func (s *search) caseOf(story copies.Story) explore.Case {
	return explore.Case{Scenario: story.Scenario, Spec: s.spec, Player: s.plan, Title: story.Name + " with " + story.Summary, Generated: true, Data: story}
}

// alone plays the first control, and learns from it. It returns nil if the search cannot go on.
func (s *search) alone(ctx context.Context) (*explore.Trial, error) {
	c, result := s.spec.Program, &s.test.Result
	changed := c.WatchFolder(s.test.Out)
	t, err := s.test.Once(ctx, s.caseOf(s.plan.Alone()), afterStalls, nil)
	if t == nil {
		return nil, err
	}
	if t.Run.Status != reports.Pass {
		result.Cut = true
		return nil, s.test.Found(t)
	}
	if err := t.Discard(); err != nil { // the folder may be in the one that is watched
		return nil, err
	}
	var ends bool
	if c.Learnt, s.plan.Requests, ends = copies.Learn(logOf(t)); ends && !c.Once { // with its payload
		c.Once, c.Learnt.Takes = true, 0
		return s.alone(ctx)
	}
	if service, ok := c.AsService(c.Probe); ok && logOf(t).LocksForEachProbe() {
		service.Name, s.test.Subjects[0].Program = c.Title(), service
		result.Notes = append(result.Notes, "the program takes its lock for each probe, so it was judged as a service, with the probe as its --request")
		return nil, ErrService
	}
	if c.TTL == 0 {
		if c.TTL, err = worklog.ShownLease(s.plan.Requests, c.Timeout); err != nil {
			return nil, UnclearError{err}
		}
		if s.spec.TTL = c.TTL; c.TTL > 0 {
			result.Notes = append(result.Notes, fmt.Sprintf("the program's requests show a lease of %v; if that is wrong, state it with --ttl", c.TTL))
		}
	}
	if file := changed(); file != "" && c.Parallel == 0 {
		s.parallel = 1
		result.Notes = append(result.Notes, program.SharedFileNote(file))
	}
	return t, nil
}

func (s *search) next(m explore.Moment) (explore.Case, bool) {
	for m.Idle && len(s.waiting) == 0 && len(s.later) > 0 {
		s.advance()
		s.test.Progress.Begin(len(s.waiting), time.Time{}, false)
	}
	if len(s.waiting) == 0 {
		return explore.Case{}, false
	}
	story := s.waiting[0]
	s.waiting = s.waiting[1:]
	return s.caseOf(story), true
}

// advance plans the next stories.
func (s *search) advance() {
	s.waiting, s.later = s.later[0](), s.later[1:]
	if s.expect(s.waiting...); s.twoAtOnce {
		s.waiting, s.later = nil, nil
	}
}

func (s *search) untested(format string, n int) {
	s.test.Result.Untested = append(s.test.Result.Untested, fmt.Sprintf(format, n))
}

// duringWork returns the faults during the work, and the overtakings.
func (s *search) duringWork() []copies.Story {
	overtakings, left := s.plan.Overtakings()
	if s.twoAtOnce {
		s.test.Result.Notes = append(s.test.Result.Notes, "no fault was tried, because two replicas work at once even without one")
	} else if left > 0 {
		s.untested("interleavings at %d repeated requests", left)
	}
	if len(s.plan.Requests) >= copies.MostRequests && !s.twoAtOnce {
		s.untested("requests after the first %d", copies.MostRequests)
	}
	return slices.Concat(s.plan.DuringWork(), overtakings)
}

func (s *search) atLikeliest() []copies.Story {
	likeliest, _ := s.plan.AtRequests(s.guarded)
	return likeliest
}

// atOthers returns the faults at all other requests, if there is a budget for them.
func (s *search) atOthers() []copies.Story {
	_, more := s.plan.AtRequests(s.guarded)
	if s.test.Budget == 0 && len(more) > 0 {
		s.untested("%d more faults at single requests (--budget tries them)", len(more))
		return nil
	}
	explore.Spread(more, s.spec.Seed, func(story copies.Story) string { return story.Kind + s.plan.Requests[story.At].Name })
	return more
}

func (s *search) learn(t *explore.Trial) {
	if t.Fate == explore.Dropped {
		return
	}
	story, log := t.Data.(copies.Story), logOf(t)
	if story.Kind == worklog.Overtaking && log != nil && copies.Guarded(log) {
		s.guarded = append(s.guarded, story.At)
	}
	if f := t.Finding; f != nil && t.Fresh { // a control
		s.twoAtOnce = f.Property() == checker.Mutex && f.Run.Primary().Cause != checker.OutlivedLease
	}
	if f := t.Finding; f != nil && f.Property() == checker.State {
		if s.damaged = s.damaged || f.Data.(copies.Story).Kind == ""; s.damaged { // the answers must not blame the fault either
			t.Run = f.Run
		}
	} else if t.Fate == explore.Failed && f == nil && t.Symptom == checker.State && t.Again.Runs > 0 && story.Kind != "" && !s.rare {
		s.rare, s.test.Result.Notes = true, append(s.test.Result.Notes, worklog.RareNote(story.Summary))
	}
	if t.Fate == explore.Failed && !t.Run.Status.Conclusive() {
		t.Fate = explore.Unproved // even as a finding, it covers nothing
	}
	s.count(t, story, log)
}

func (s *search) conclude(t *explore.Total) {
	for len(s.later) > 0 { // the search has ended before them
		s.advance()
	}
	t.Spec, s.test.Result.Answers = s.test.Subjects[0], s.answers()
	s.test.Result.Untested = append(s.test.Result.Untested, s.spec.Program.UntestedServerFaults()...)
	s.tally.conclude(t, s.spec)
}
