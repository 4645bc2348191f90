package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/reports"
)

// round is a plan.Round that has left the schedule. It holds all state that depends on the round's model.
type round struct {
	plan.Round
	track    *track // nil while the round waits for the first track
	hasModel bool   // the track has made the round's model
	ended    bool

	queue     *plan.Queue // nil until the round has begun
	explainer *explain.Explainer
	playing   int         // the number of stories in progress
	again     *plan.Story // the story with which the round was handed back, until it is played again
	doubt     string      // why the round cannot pass, or ""

	awaitedTimers bool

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

// take returns the next story, like plan.Queue.Take.
func (r *round) take() (story plan.Story, ok bool) {
	if r.again != nil {
		story = *r.again
		ok = true
		r.again = nil
	} else {
		story, ok = r.queue.Take()
	}
	if ok {
		r.playing++
	}
	return story, ok
}

// occupy gives a free track its next round, and has the model made in the background.
func (s *search) occupy(t *track) {
	if !t.isFree() || t.isLost() {
		return
	}
	r := s.nextRound(t)
	if r == nil {
		return
	}
	t.take(r)
	var models []explore.Case
	// Only the model of the races finds out which sample of a pair can race. The lane keeps that sample for the faults.
	choosesSample := r.Type != candidate.Self && len(r.Samples) > 1
	if r.Phase == plan.Faults && choosesSample && !t.modelled[r.Name] {
		models = append(models, caseOf(s.spec, r.Name, plan.Story{}))
	}
	models = append(models, caseOf(s.spec, r.ID(), plan.Story{})) // a story without moves only makes the model
	s.background.start(func(ctx context.Context) func() {
		defer s.times.add(r.Round, modelling, time.Now())
		model, failure := makeModels(t, models, s.pace(ctx))
		return func() { s.useModel(r, model, failure) }
	})
}

// makeModels plays stories without moves until one fails, and returns the result of the last one.
func makeModels(on player, models []explore.Case, pace execute.Pace) (last execute.Result, failure error) {
	for _, c := range models {
		x, err := on.play(c, pace)
		last = x.Result
		failure = cmp.Or(err, x.Failure)
		if failure != nil {
			break
		}
	}
	return last, failure
}

// nextRound returns the next round that needs a model on a track. It returns nil if none can begin there now.
func (s *search) nextRound(t *track) *round {
	if s.hasBudget() && s.test.Left() <= 1 {
		return nil
	}
	if r := s.handedBack(); r != nil && t.isFirst() {
		return r
	}
	var open []plan.Round
	for _, r := range s.open {
		open = append(open, r.Round)
	}
	for {
		next, ok := s.schedule.Take(s.hasBudget(), open, t.fits)
		if !ok {
			return nil
		}
		s.showProgress(next)
		switch {
		case next.Obstacle != "":
			s.tally.Routes.NoteObstacle(next, next.Obstacle)
		case !s.tally.Routes.IsRedundant(next, s.test.Exhaustive):
			return s.openRound(next)
		}
	}
}

func (s *search) openRound(next plan.Round) *round {
	r := &round{Round: next}
	s.open = append(s.open, r)
	return r
}

func (s *search) closeRound(r *round) {
	r.ended = true
	s.open = slices.DeleteFunc(s.open, func(other *round) bool { return other == r })
}

// useModel begins or resumes a round, unless a failure has left the round without a model.
func (s *search) useModel(r *round, model execute.Result, failure error) {
	hasBegun := r.queue != nil
	switch {
	case failure == nil && hasBegun:
		r.hasModel = true
	case failure == nil:
		s.beginRound(r, model)
	case mustHandBackModel(r, failure):
		r.handBack()
	case hasBegun:
		s.giveUp(r, failure.Error())
		s.endRound(r, true)
		r.track.round = nil
	default:
		s.closeRound(r)
		s.noteNoModel(r.Round, model, failure)
	}
	if failure == nil {
		r.track.modelled[r.Name] = true
	}
}

// noteNoModel notes why a round has no stories.
func (s *search) noteNoModel(next plan.Round, model execute.Result, failure error) {
	switch {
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

func (s *search) beginRound(r *round, model execute.Result) {
	p := plan.New(s.spec.Program, model.Knowledge)
	p.Whole = s.wholePlan
	s.tally.Gate.Reach(r.Round)
	options := plan.Options{Seed: s.spec.Seed, HasBudget: s.hasBudget(), Exhaustive: s.test.Exhaustive}
	r.queue = plan.NewQueue(p, r.Round, options)
	r.explainer = explain.New(p)
	r.notes = model.Notes
	r.hasModel = true
	if r.IsMain() {
		s.tally.Routes.Begin(r.Round, explain.Protection(p.Requests[0], p.Tables))
	}
}

// mustAwaitTimers reports whether a round with an empty queue must wait for timers now, before it ends.
func (s *search) mustAwaitTimers(r *round) bool {
	mayLackTimer := s.rules.awaitsTimers && !r.awaitedTimers
	isIdle := r.playing == 0
	endsWithDamage := r.queue.SkipsRepeats()
	return mayLackTimer && isIdle && !endsWithDamage
}

// awaitTimers adds the stories for a timer that has not run during the round.
func (s *search) awaitTimers(ctx context.Context, r *round) {
	r.awaitedTimers = true
	if s.hasBudget() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.test.Left())
		defer cancel()
	}
	model, ok := s.executors.awaitTimers(ctx)
	switch {
	case !ok:
	case model.Failure != nil:
		r.doubt = "a timer ran after the last story, and could not be tested: " + model.Failure.Error()
	default:
		r.noteModel(model)
		r.queue.Update(r.knowledge)
	}
}

// giveUp drops the remaining stories of a round whose model has failed.
func (s *search) giveUp(r *round, reason string) {
	r.doubt = cmp.Or(r.doubt, reason)
	s.tally.Gate.Miss(r.Round, r.queue.Left()...)
	r.queue.GiveUp()
}

// interruptRounds counts the rounds that are open when the test ends.
func (s *search) interruptRounds() {
	for _, r := range slices.Clone(s.open) {
		if r.queue == nil {
			s.schedule.PutBack(r.Round)
		} else {
			s.endRound(r, false)
		}
	}
}

// endRound counts a round, and schedules what follows from it. finished is false if the test ended during the round.
func (s *search) endRound(r *round, finished bool) {
	s.closeRound(r)
	r.probes.Clear()
	s.tally.Gate.Miss(r.Round, r.queue.Left()...)
	s.schedule.AddExtra(r.Round, r.queue.Close())
	if finished && r.Phase == plan.Races && r.Extra == nil {
		if needsFaults := s.schedule.AddFaults(r.Round, r.queue); !needsFaults {
			s.tally.Gate.Reach(r.WithFaults())
		}
	}
	s.tally.AddNotes(r.notes)
	s.tally.Doubt(r.doubt)
	s.tally.EndRound(r.Round, r.queue, finished)
}

func (s *search) showProgress(next plan.Round) {
	done, all := s.tally.Routes.Progress()
	words := fmt.Sprintf("%d of %s done", done, reports.Counted(all, "route"))
	switch {
	case next.Phase == plan.Faults:
		words += ", now with faults"
	case next.Type == candidate.LastUnit:
		words += ", now when only one more can succeed"
	case next.Type.IsPair():
		words += ", now in pairs"
	}
	showStep(s.test, words, s.schedule.TimeLeft(time.Since(s.began)))
}
