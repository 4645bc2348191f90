// Package services is the kind of test for a program that is judged by its data: a service, a job, a worker or a
// scheduler. What one undisturbed copy does is its specification. The stories first let copies overlap, and then add faults.
package services

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// ErrByWork means that the serial runs give no specification, and that the program suits the test with
// evidence of work or an invariant. The test's subject then describes it for that test.
var ErrByWork = errors.New("the program cannot be judged by its data")

// search is the stories of one program.
type search struct {
	test  *explore.Test
	spec  run.Spec
	lanes *lanes
	agenda
	tally
	findings findings

	mu       sync.Mutex    // guards the fields below, which the lanes use too
	compared []string      // the notes of a player
	takeover time.Duration // see replicas.Player
}

// Test is the part of a test whose only subject is such a program. A budget ends it early, or adds stories after the usual plan.
func Test(ctx context.Context, t *explore.Test) (err error) {
	c := t.Subjects[0].Program
	s := &search{test: t, spec: t.Subjects[0], tally: newTally(c)}
	first := s.caseOf(controlOf(c.Kind))
	s.lanes = newLanes(ctx, t, first)
	if c.Contained() {
		if s.lanes.images, err = stack.Build(ctx, c); err == nil {
			defer func() { err = errors.Join(err, s.lanes.images.Close()) }()
		} else if ctx.Err() == nil { // the search reports an interrupt, or the end of the budget
			return err
		}
	}
	defer func() { err = errors.Join(err, s.lanes.close()) }()
	shared := s.growWhenTried()
	kind := explore.Kind{Next: explore.Each(first), Play: s.playControl, Assess: s.assess, Room: func() int { return 1 }}
	o, err := t.Search(ctx, kind)
	// A service that is stuck after its first request still has a model for all others.
	goesOn := o.Passed() > 0 || c.IsService() && !o.Cut && len(o.Findings) > 0 && o.Findings[0].Run.Status == reports.Violation
	if err != nil || !goesOn {
		t.Result.Cut = !errors.Is(err, ErrByWork)
		return err
	}
	if *shared != "" {
		t.Result.Notes = append(t.Result.Notes, program.SharedFileNote(*shared))
	}
	s.add(s.plan.stories())
	_, err = t.Search(ctx, explore.Kind{
		Rules: explore.Rules{
			Time: t.Left(), Least: explore.FewestVerdicts, Order: explore.AsTheyEnd, Brief: true,
			Retries: []explore.Retry{{For: explore.ProvedLittle}},
			Confirm: explore.Quorum{Runs: 2, Hits: 1, Enough: true, Alone: true},
		},
		Next: s.next, Play: s.play, Room: s.lanes.room, Roomier: s.lanes.roomier, Assess: s.assess, Notice: s.findings.group, Learn: s.learn, Conclude: s.conclude,
	})
	return err
}

// growWhenTried opens the further lanes as soon as the first has shown that they would share no file.
// Otherwise it stores the name of that file in *shared.
func (s *search) growWhenTried() (shared *string) {
	c := s.spec.Program
	if shared = new(string); lanesFor(c) == 1 {
		return shared
	}
	changed := c.WatchFolder(s.test.Out)
	s.lanes.tried = sync.OnceFunc(func() {
		if c.Parallel == 0 {
			*shared = changed()
		}
		if *shared == "" {
			s.lanes.grow(lanesFor(c) - 1)
		}
	})
	return shared
}

// lanesFor returns how many stories run at a time. Those of a service are short, and its copies may be large.
// Those of a job keep a processor busy, and those of a worker or a scheduler mostly wait.
func lanesFor(c *program.Config) int {
	const most = 4
	switch {
	case c.IsService():
		return 1
	case c.Parallel > 0:
		return c.Parallel
	case c.Reset != "": // all lanes would reset one store
		return 1
	case c.Contained(): // each lane runs all services
		return 2
	case c.Kind == servicelog.Job:
		return min(most, runtime.GOMAXPROCS(0))
	}
	return min(most, 2*runtime.GOMAXPROCS(0))
}

func (s *search) caseOf(story story) explore.Case {
	sc := &scenarios.Scenario{
		Name: s.spec.Program.Title(), Summary: story.summary, Clients: []string{a, b}, Key: scenarios.DefaultKey,
		TTL: scenarios.Duration{Time: cmp.Or(s.spec.TTL, program.DefaultLease)}, Moves: story.moves,
	}
	return explore.Case{Scenario: sc, Spec: s.spec, Title: sc.Name + " with " + sc.Summary, Generated: true, Data: story}
}

// playControl plays the first story, and plans the others from what the player has learnt before it.
func (s *search) playControl(ctx context.Context, t *explore.Trial) (*run.Played, error) {
	c := *s.spec.Program
	var unlearnt error
	played, err := s.lanes.play(t.Case, func(*replicas.Player) {}, func(p *replicas.Player) {
		s.agenda, unlearnt = newAgenda(s.test, plan{p.Knowledge, s.spec.Program}, s.grid), p.Unlearnt()
	})
	if c.Contained() && unlearnt != nil && stack.HasExcerpt(unlearnt) { // a report would join the lines of that log
		return nil, unlearnt
	}
	if !c.ByWork() || ctx.Err() != nil || err == nil && played.Status == reports.Pass {
		return played, err
	}
	if record.IsInconclusive(unlearnt) && len(played.Reasons) > 0 {
		s.test.Result.Notes = append(s.test.Result.Notes, "the data was not compared with serial runs: "+played.Reasons[0])
	}
	c.Kind, s.test.Subjects[0].Program = "", &c
	return nil, ErrByWork
}

func (s *search) next(explore.Moment) (explore.Case, bool) {
	story, ok := s.take()
	return s.caseOf(story), ok
}

// play plays a story on kept servers. Only a repeat waits for the end of a lease that can be ended early.
func (s *search) play(ctx context.Context, t *explore.Trial) (*run.Played, error) {
	if t.Fresh {
		t.Observe(history.Event{Process: history.Harness, F: worklog.LaunchEvent}) // the copies run already
	}
	return s.lanes.play(t.Case, func(p *replicas.Player) {
		s.mu.Lock()
		defer s.mu.Unlock()
		p.Hurry, p.Takeover, p.Abort = !t.Fresh, s.takeover, ctx.Done()
	}, func(p *replicas.Player) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if notes := p.Notes(); p.Unlearnt() == nil && (len(notes) > 0 || s.compared == nil) {
			s.compared = notes
		}
	})
}

func logOf(t *explore.Trial) *servicelog.Log { return servicelog.Read(t.Run.History.Other) }

func (s *search) assess(t *explore.Trial) {
	story, r := t.Data.(story), t.Run
	t.Doubts, t.Needs, t.Certain = 0, 0, true
	switch {
	case r.Status == reports.Inconclusive && strings.HasPrefix(r.Reasons[0], replicas.Missed) && story.theme != inTurn && !t.Fresh:
		t.Symptom, t.Doubts = "", explore.ProvedLittle
	case t.Fresh:
		s.repeat = r
	case !r.Status.Conclusive():
		t.Fatal = true
	case r.Status == reports.Violation:
		s.assessViolation(t, story, logOf(t))
	}
}

func (s *search) assessViolation(t *explore.Trial, story story, log *servicelog.Log) {
	switch {
	case log.Had(servicelog.LeaseEndedEarly), log.Kind == servicelog.Service && mayBeBackground(log), log.Kind == servicelog.Scheduler && onlyCounted(log):
		t.Certain, t.Needs = false, explore.Never
	case log.Broken() && log.Explained(): // it counts even if it does not return, and the repeats give its rate
		t.Certain = false
	case t.Run.Harm().Kind == servicelog.Error && (log.Kind.FindsWork() || story.extra && log.Failure().Rejected == nil):
		t.Certain, t.Needs = false, explore.Never // an earlier story may have left a dead connection or an item behind
	}
}

// mayBeBackground reports whether a story differs only in tables that no serial run changes. A timer in a
// copy may have written to them.
func mayBeBackground(l *servicelog.Log) bool {
	without := *l
	without.Rows = slices.DeleteFunc(slices.Clone(l.Rows), func(r servicelog.Row) bool { return !l.Touches(r.Table) })
	return len(without.Rows) < len(l.Rows) && without.Explained() && !l.Broken()
}

// onlyCounted reports whether a scheduler had too many effects for its time, but no two of them name the same tick.
// A slow machine may have moved ticks into the story.
func onlyCounted(l *servicelog.Log) bool {
	return len(l.Rows) > 0 && !l.Broken() && !slices.ContainsFunc(l.Rows, func(r servicelog.Row) bool { return r.Change != servicelog.Changed && len(r.Values) > 0 })
}

func (s *search) learn(t *explore.Trial) {
	story := t.Data.(story)
	if s.playing[story.theme]--; t.Fate == explore.Dropped {
		return
	}
	log := logOf(t)
	violated := t.Fate == explore.Failed && t.Run.Status == reports.Violation
	damaged := violated && t.Run.Harm().Kind == servicelog.Damage
	if s.findings.add(t); t.Fate == explore.Passed || violated && (!damaged || s.test.Exhaustive) {
		s.add(s.plan.sequels(story, log))
	}
	if damaged {
		s.damage = append(s.damage, damage{story, log.Fault() == ""})
		// The stories in progress would wait for their leases only to show the same.
		t.Fatal = log.Kind.FindsWork() && !s.test.Exhaustive && s.spec.Program.ServerFaults() == nil && t.Finding != nil
	}
	if s.count(t, story, log); story.theme == replicas.Kill && s.plan.config.Kind.FindsWork() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.takeover = s.takeovers.Longest(replicas.Kill)
		s.plan.learnLease(s.takeover)
	}
}

func (s *search) conclude(t *explore.Total) {
	for s.advance() { // the search has ended before these themes
	}
	result, c := &s.test.Result, s.spec.Program
	t.Spec, result.Answers = s.spec, s.answers(s.plan.Unread)
	result.Notes, result.Untested = slices.Concat(result.Notes, s.compared, s.notes()), slices.Concat(result.Untested, s.untested(), s.plan.Untested, c.UntestedServerFaults())
	if c.IsService() && len(s.plan.Requests) == 1 && t.Failed == 0 {
		result.Untested = slices.Insert(result.Untested, 0, "different requests for the same data, such as those of two users (add a second --request)")
	}
	if c.Kind == servicelog.Job && s.plan.Requests[0].Lease() > 0 && len(s.takeovers) == 0 {
		result.Answers[len(result.Answers)-1].Answer += ": no story waited for the lease after a kill"
	}
	if s.damage != nil && !s.test.Exhaustive {
		result.Notes = append(result.Notes, "after damage, the stories that would mostly repeat it are left out: repair it, or accept it in a baseline")
	}
	s.tally.conclude(t, s.spec.Gate, s.plan.Unread)
}
