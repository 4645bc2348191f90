package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/reports"
)

// round is a plan.Round that has begun. It holds all state that depends on the round's model.
type round struct {
	plan.Round
	queue     *plan.Queue
	explainer *explain.Explainer
	ended     bool

	// What the model knew after the latest story.
	knowledge learn.Knowledge
	notes     learn.Notes

	// probes maps the key of a story to its execution, if an explanation has played the story before the search did.
	probes sync.Map
}

func (r *round) noteModel(result execute.Result) {
	r.knowledge = result.Knowledge
	if len(result.Notes.Lines()) > 0 { // keep the old notes if a new lane has not compared anything yet
		r.notes = result.Notes
	}
}

// tryNextRound takes a round from the schedule, and begins it if it has stories. It returns false if no round or no time is left.
func (s *search) tryNextRound(ctx context.Context) bool {
	next, ok := s.schedule.Peek(s.hasBudget())
	if !ok || (s.hasBudget() && s.test.Left() <= 1) {
		return false
	}
	s.showProgress(next)
	switch {
	case next.Obstacle != "":
		s.tally.Routes.NoteObstacle(next, next.Obstacle)
	case s.tally.Routes.IsRedundant(next, s.test.Exhaustive):
	default:
		s.current = nil
		x, err := s.executors.play(caseOf(s.spec, next.ID(), plan.Story{}), s.pace(ctx)) // a story without moves only makes the model
		if ctx.Err() != nil {
			return false
		}
		s.useModel(next, x.Result, cmp.Or(err, x.Failure))
	}
	s.schedule.Pop()
	return true
}

// useModel begins a round, or notes the failure that has left the round without a model.
func (s *search) useModel(next plan.Round, model execute.Result, failure error) {
	switch {
	case failure == nil:
		s.beginRound(next, model)
	case !errors.Is(failure, candidate.ErrNoRace):
		s.tally.Routes.NoteObstacle(next, failure.Error())
	case next.IsMain(): // in a main round, ErrNoRace means that none of the request's changes is compared
		s.tally.Routes.NoteUncompared(next, failure.Error())
		s.tally.AddNotes(model.Notes)
	case next.Phase == plan.Races && next.Extra == nil:
		s.tally.Gate.Reach(next)
		s.tally.Gate.Reach(next.WithFaults())
	}
}

func (s *search) beginRound(next plan.Round, model execute.Result) {
	p := plan.New(s.spec.Program, model.Knowledge)
	p.Whole = s.wholePlan
	s.tally.Gate.Reach(next)
	options := plan.Options{Seed: s.spec.Seed, HasBudget: s.hasBudget(), Exhaustive: s.test.Exhaustive}
	s.current = &round{Round: next, queue: plan.NewQueue(p, next, options), explainer: explain.New(p), notes: model.Notes}
	if next.IsMain() {
		s.tally.Routes.Begin(next, explain.Protection(p.Requests[0], p.Tables))
	}
}

// endRound counts a round, and schedules what follows from it. finished is false if the test ended during the round.
func (s *search) endRound(r *round, finished bool) {
	r.ended = true
	r.probes.Clear()
	s.tally.Gate.Miss(r.Round, r.queue.Left()...)
	s.schedule.AddExtra(r.Round, r.queue.Close())
	if finished && r.Phase == plan.Races && r.Extra == nil {
		if needsFaults := s.schedule.AddFaults(r.Round, r.queue); !needsFaults {
			s.tally.Gate.Reach(r.WithFaults())
		}
	}
	s.tally.AddNotes(r.notes)
	s.tally.EndRound(r.Round, r.queue, finished)
}

func (s *search) showProgress(next plan.Round) {
	done, all := s.tally.Routes.Progress()
	words := fmt.Sprintf("%d of %s done", done, reports.Counted(all, "route"))
	switch {
	case next.Phase == plan.Faults:
		words += ", now with faults"
	case next.Type == candidate.LastUnit:
		words += ", now their last units"
	case next.Type.IsPair():
		words += ", now in pairs"
	}
	showStep(s.test, words, s.schedule.TimeLeft(time.Since(s.began)))
}
