// Package services is the kind of test for a service. What it does for one request after another is its
// specification. The stories first let requests overlap, and then add faults.
package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// search is the stories of one service.
type search struct {
	test   *explore.Test
	spec   run.Spec
	player *replicas.Player
	lane   *run.Lane
	plan   plan
	tally

	planned map[string][]story // by theme
	begun   int                // how many themes have begun
	waiting []story            // of the current theme
	found   []story            // those that have led to a finding
}

// Test is the part of a test whose only subject is a service. A budget ends it early, or extends it to all stories.
func Test(ctx context.Context, t *explore.Test) (err error) {
	s := &search{test: t, spec: t.Subjects[0], planned: map[string][]story{}, tally: newTally()}
	s.player = &replicas.Player{Config: s.spec.Program}
	first := s.caseOf(control)
	if s.lane, err = run.OpenLane(ctx, first.Scenario, t.Options(first)); err != nil {
		if explore.OutOfTime(ctx) {
			t.DoubtForTime(first.String())
			return nil
		}
		return err
	}
	defer func() { err = errors.Join(err, s.player.Close(), s.lane.Close(nil)) }()
	kind := explore.Kind{Next: explore.Each(first), Play: s.play, Assess: s.assess, Room: func() int { return 1 }}
	if o, err := t.Search(ctx, kind); err != nil || o.Passed() == 0 {
		t.Result.Cut = true
		return err
	}
	s.plan = plan{s.player.Knowledge, s.spec.Program}
	s.add(s.plan.stories())
	kind.Rules = explore.Rules{
		Time: t.Left(), Least: explore.FewestVerdicts, Order: explore.InLockstep, Brief: true,
		Retries: []explore.Retry{{For: explore.ProvedLittle}},
		Confirm: explore.Quorum{Runs: 2, Hits: 1, Enough: true, Alone: true},
	}
	kind.Next, kind.Learn, kind.Conclude = s.next, s.learn, s.conclude
	_, err = t.Search(ctx, kind)
	return err
}

func (s *search) caseOf(story story) explore.Case {
	sc := &scenarios.Scenario{
		Name: s.spec.Program.Title(), Summary: story.summary, Clients: []string{a, b}, Key: scenarios.DefaultKey,
		TTL: scenarios.Duration{Time: cmp.Or(s.spec.TTL, program.DefaultLease)}, Moves: story.moves,
	}
	return explore.Case{Scenario: sc, Spec: s.spec, Player: s.player, Title: sc.Name + " with " + sc.Summary, Generated: true, Data: story}
}

func (s *search) add(stories []story) {
	for _, story := range stories {
		s.planned[story.theme] = append(s.planned[story.theme], story)
	}
}

func (s *search) next(explore.Moment) (explore.Case, bool) {
	for {
		if s.waiting = slices.DeleteFunc(s.waiting, s.isPointless); len(s.waiting) > 0 {
			story := s.waiting[0]
			s.waiting = s.waiting[1:]
			return s.caseOf(story), true
		}
		if !s.advance() {
			return explore.Case{}, false
		}
	}
}

// advance chooses the stories of the next theme, and reports whether there is one.
func (s *search) advance() bool {
	if s.begun == len(themes) {
		return false
	}
	theme := themes[s.begun].Name
	all := s.planned[theme]
	if s.begun++; theme == halfway || theme == lateHalf {
		explore.Spread(all, s.spec.Seed, func(x story) string { return fmt.Sprint(x.pair, x.step) })
	}
	if s.plan.writesFirst(all); len(all) > 0 && s.test.Budget == 0 && len(all) > s.plan.most(all[0]) && !s.isPointless(all[0]) {
		most := s.plan.most(all[0])
		s.test.Result.Untested = append(s.test.Result.Untested, fmt.Sprintf("%d more stories of the kind %q (--budget tries them)", len(all)-most, theme))
		all = all[:most]
	}
	s.waiting, s.grid[reports.Cell{Move: theme}] = all, reports.Share{Planned: len(all)}
	return true
}

// slowStart is the time from which a finding makes it too dear to start a copy again.
const slowStart = 5 * time.Second

// isPointless reports whether a finding leaves no reason to play a story. After a race, each fault would
// show the same flaw, and be blamed for it.
func (s *search) isPointless(x story) bool {
	return !s.test.Exhaustive && slices.ContainsFunc(s.found, func(f story) bool {
		restarts := x.theme == replicas.Kill || x.theme == replicas.Terminate
		if f.isRace() {
			return !x.isRace() || x.theme != f.theme || x.pair == f.pair || x.pair == [2]int{f.pair[1], f.pair[0]}
		}
		return x.theme == f.theme || x.outlasts() && f.outlasts() || restarts && s.plan.Start > slowStart && s.test.Budget == 0 ||
			s.causes[checker.Liveness] != nil && !x.outlasts()
	})
}

// play plays a story on the kept copies. Only a repeat waits for the end of a lease.
func (s *search) play(_ context.Context, t *explore.Trial) (*run.Played, error) {
	if s.player.Hurry = !t.Fresh; t.Fresh {
		t.Observe(history.Event{Process: history.Harness, F: worklog.LaunchEvent}) // the copies run already
	}
	played, err := s.lane.Play(t.Scenario, "")
	if err != nil {
		return nil, err
	}
	keep := played.Keep
	played.Keep = func() (*reports.Run, error) {
		r, err := keep()
		if err == nil && r.Unsaved == nil {
			r.Unsaved = s.player.SaveLogs(r.Dir)
		}
		return r, err
	}
	return played, nil
}

func logOf(t *explore.Trial) *servicelog.Log { return servicelog.Read(t.Run.History.Other) }

func (s *search) assess(t *explore.Trial) {
	story, r := t.Data.(story), t.Run
	t.Doubts, t.Needs, t.Certain = 0, 0, true
	switch {
	case t.Fresh:
		s.repeat = r
	case r.Status == reports.Inconclusive && strings.HasPrefix(r.Reasons[0], replicas.Missed) && story.theme != inTurn:
		t.Symptom, t.Doubts = "", explore.ProvedLittle
	case !r.Status.Conclusive():
		t.Fatal = true
	case r.Status == reports.Violation:
		if story.isRace() {
			t.Group = fmt.Sprint(t.Symptom, story.pair)
		}
		if log := logOf(t); log.Had(servicelog.LeaseEndedEarly) || mayBeBackground(log) {
			t.Certain, t.Needs = false, explore.Never
		}
	}
}

// mayBeBackground reports whether a story differs only in tables that no serial run changes. A timer in a
// copy may have written to them.
func mayBeBackground(l *servicelog.Log) bool {
	without := *l
	without.Rows = slices.DeleteFunc(slices.Clone(l.Rows), func(r servicelog.Row) bool { return !l.Touches(r.Table) })
	return len(without.Rows) < len(l.Rows) && without.Explained() && (l.Invariant == nil || l.Invariant.Failure == "")
}

func (s *search) learn(t *explore.Trial) {
	if t.Fate == explore.Dropped {
		return
	}
	story := t.Data.(story)
	switch {
	case t.Fate == explore.Passed && (story.theme == overtake || story.theme == replicas.Cut):
		s.add(s.plan.sequels(story, logOf(t)))
	case t.Fate == explore.Failed && t.Run.Status == reports.Violation:
		s.found = append(s.found, story)
	}
	s.count(t, story)
}

func (s *search) conclude(t *explore.Total) {
	for s.advance() { // the search has ended before these themes
	}
	result := &s.test.Result
	t.Spec, result.Answers = s.spec, s.answers()
	result.Notes, result.Untested = slices.Concat(result.Notes, s.player.Notes(), s.notes()), append(result.Untested, s.plan.Untested...)
	if !s.test.Exhaustive && slices.ContainsFunc(s.found, story.isRace) {
		result.Notes = append(result.Notes, "the remaining faults were not tried, because the service fails even without one")
	}
	s.tally.conclude(t, s.spec.Gate)
}
