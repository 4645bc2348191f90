package services

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// player plays stories, on real servers or from a recording.
type player interface {
	play(explore.Case, execute.Pace) (execution, error)
	// locate returns the source lines that it can find for the calls.
	locate(context.Context, []execute.Blamed) []servicelog.Origin
	// withWorkshop lends use a lane on which repairs can be tried. It does not call use if there is none.
	withWorkshop(use func(explain.Workshop))
}

// executors is the player with which a search begins. Its methods may be called concurrently.
type executors interface {
	player
	// room returns how many stories can be played at a time now. The channel from roomier receives when that number grows.
	room() int
	roomier() <-chan struct{}
	// notes tells the user why fewer stories run at a time than expected.
	notes() []string
	// awaitTimers waits for a timer that has not run yet, and returns the updated model. ok is false if the lane is unusable.
	awaitTimers(context.Context) (model execute.Result, ok bool)

	// wanted returns how many lanes the program should have.
	wanted() int
	// openLane records the tests of an application on a further lane. Its error completes "no lane was opened, because".
	openLane(ctx context.Context, tests explore.Case, testsMayFail bool) (furtherLane, *execute.Application, error)
}

// furtherLane is a player with its own recording of an application's tests. Its methods must not be called concurrently.
type furtherLane interface {
	player
	// isLost reports whether the lane can play no more.
	isLost() bool
}

// execution is a story that has been played.
type execution struct {
	played *run.Played
	execute.Result
}

// search plays the rounds of one test, one at a time on each track.
type search struct {
	test      *explore.Test
	spec      run.Spec
	rules     kindRules
	executors executors
	wholePlan bool // keep equivalent stories in the plan; only tests set this

	schedule plan.Schedule
	tracks   []*track  // the first one has the executors
	open     []*round  // taken from the schedule and not ended, in that order
	began    time.Time // when the first round began
	tally    *judge.Tally
	findings judge.Findings
	times    times
	checked  explain.Checked

	background *background // makes models, and opens lanes

	// Only an application has these.
	sample   *reports.Run // the run that has recorded the tests
	tests    execute.Period
	surveyed time.Time // when the first track had its candidates
	recorded judge.Recorded
	growth   growth

	mu       sync.Mutex                        // guards the fields below, which play uses concurrently
	takeover time.Duration                     // the longest takeover after a kill so far, for execute.Pace
	results  map[*explore.Trial]execute.Result // play stores each result here, and assess removes it
}

// task links an explore.Case to its round and story. It is stored in Case.Data.
type task struct {
	round *round
	story plan.Story
	track *track // where the story is played; the round may move on afterwards
}

func newSearch(t *explore.Test, e executors) *search {
	spec := t.Subjects[0]
	tally := judge.NewTally(spec.Program)
	tally.Gate = judge.Gate{Earlier: t.Covered, Accepted: spec.Accepted, Strict: t.Strict}
	return &search{
		test:      t,
		spec:      spec,
		rules:     rulesOf(spec.Program),
		executors: e,
		tracks:    []*track{newTrack(e)},
		tally:     tally,
		results:   map[*explore.Trial]execute.Result{},
	}
}

func (s *search) run(ctx context.Context) error {
	if ok, err := s.rules.start(s, ctx); !ok {
		return err
	}
	s.test.Result.Notes = append(s.test.Result.Notes, s.executors.notes()...)
	s.began = time.Now()
	s.background = newBackground(ctx)
	defer s.background.stop()
	roomier := s.executors.roomier()
	if s.spec.Program.Records() {
		roomier = s.background.wake
	}
	_, err := s.test.Search(ctx, explore.Kind{
		Rules: explore.Rules{
			Time:    s.test.Left(),
			Least:   explore.FewestVerdicts,
			Order:   explore.AsTheyEnd,
			Brief:   true,
			Retries: []explore.Retry{{For: explore.ProvedLittle}},
			Confirm: explore.Quorum{Runs: 2, Hits: 1, Enough: true, Alone: true},
		},
		Room:    s.room,
		Roomier: roomier,
		// Each story passes through these functions, in this order.
		Next:    func(m explore.Moment) (explore.Case, bool) { return s.next(ctx, m.Idle) },
		Play:    s.play,
		Assess:  s.assess,
		Notice:  s.findings.Merge,
		Explain: s.explain,
		Learn:   s.count,

		Conclude: s.conclude,
		Sample:   s.sample,
	})
	return err
}

// next returns the next story. idle means that all earlier stories have ended.
func (s *search) next(ctx context.Context, idle bool) (explore.Case, bool) {
	for ctx.Err() == nil {
		s.background.collect()
		for _, r := range slices.Clone(s.open) {
			if story, ok := s.nextOf(ctx, r); ok {
				return s.caseOf(r, story), true
			}
		}
		s.grow()
		for _, t := range s.tracks {
			s.occupy(t)
		}
		if !idle || !slices.ContainsFunc(s.tracks, (*track).makesModel) { // the end of a story or of a model makes the search ask again
			break
		}
		s.background.await()
	}
	return explore.Case{}, false
}

// nextOf returns the next story of a round, if one can begin now. It ends a round that has no story left.
func (s *search) nextOf(ctx context.Context, r *round) (story plan.Story, ok bool) {
	isBusy := r.HasRoutes() && r.playing > 0 // the track of such a round is a single lane
	if !r.hasModel || isBusy {
		return plan.Story{}, false
	}
	story, ok = r.take()
	if !ok && s.mustAwaitTimers(r) {
		s.awaitTimers(ctx, r)
		story, ok = r.take()
	}
	switch {
	case ok:
		s.tally.Gate.Miss(r.Round, story) // until its verdict is counted
	case r.playing == 0: // the round cannot end earlier, because the result of a running story may add stories
		s.endRound(r, true)
	}
	return story, ok
}

func (s *search) caseOf(r *round, story plan.Story) explore.Case {
	c := caseOf(s.spec, r.ID(), story)
	c.Spec.Accepted = s.tally.Gate.AcceptedIn(r.Round, story)
	c.Optional = !r.track.isFirst() // an error there only hands the round back
	c.Data = task{round: r, story: story, track: r.track}
	return c
}

func (s *search) play(ctx context.Context, t *explore.Trial) (*run.Played, error) {
	x, err := s.playOrReuse(ctx, t)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.results[t] = x.Result
	return x.played, err
}

func (s *search) playOrReuse(ctx context.Context, t *explore.Trial) (execution, error) {
	task := t.Data.(task)
	defer s.times.add(task.round.Round, playing, time.Now())
	pace := s.pace(ctx)
	if t.Fresh { // a repeat that confirms a violation waits for the real end of each lease
		pace.Hurry = false
		t.Observe(history.Event{Process: history.Harness, F: worklog.LaunchEvent}) // the copies run already
	} else if x, found := task.round.probes.LoadAndDelete(task.story.Key()); found {
		return x.(execution), nil
	}
	return task.track.play(t.Case, pace)
}

func (s *search) pace(ctx context.Context) execute.Pace {
	s.mu.Lock()
	defer s.mu.Unlock()
	return execute.Pace{Hurry: true, Takeover: s.takeover, Abort: ctx.Done()}
}

func (s *search) assess(t *explore.Trial) {
	s.mu.Lock()
	result := s.results[t]
	delete(s.results, t)
	s.mu.Unlock()

	task := t.Data.(task)
	if result.NoModel == nil {
		task.round.noteModel(result)
	}
	s.tally.Assess(t, task.round.Round, task.story, result.Missed())
	if !task.track.isFirst() { // the retry belongs to the first track
		t.Doubts = 0
	}
}

// count passes the last trial of a story to the plan and the tally.
func (s *search) count(t *explore.Trial) {
	task := t.Data.(task)
	r := task.round
	r.playing--
	if mustHandBackStory(t, task.track) {
		t.Fate = explore.Dropped
		r.again = &task.story
		r.handBack()
		return
	}
	r.queue.Done(task.story)
	if t.Fate == explore.Dropped {
		return
	}
	task.track.hasPlayed = true
	hasVerdict := t.Fate == explore.Passed || judge.IsViolation(t)
	if hasVerdict {
		r.explainer.Remember(task.story, t.Run)
	}
	r.queue.Update(r.knowledge)
	log := judge.LogOf(t.Run)
	if hasVerdict {
		s.replan(t, task, log)
	}
	s.findings.Add(t)
	s.tally.Count(t, r.Round, task.story, log)
	if s.rules.findsWork && task.story.Theme == move.Kill {
		s.learnTakeover(r)
	}
	if !r.HasRoutes() {
		return
	}
	r.doubt = cmp.Or(r.doubt, s.tally.TakeDoubt())
	if modelFailed := !t.Run.Status.Conclusive() && t.Doubts&explore.ProvedLittle == 0; modelFailed {
		s.giveUp(r, strings.Join(t.Run.Reasons, "; "))
	}
}

// replan adds the stories that a verdict makes possible, and removes those that it makes redundant.
func (s *search) replan(t *explore.Trial, task task, log *servicelog.Log) {
	queue := task.round.queue
	// Damage that the user may ignore must not end the search, because worse harm may lie behind it.
	damaged := judge.IsViolation(t) && t.Run.Harm().Kind == servicelog.Damage && !log.MayBeHarmless()
	if !damaged || s.test.Exhaustive {
		followUps := queue.Plan.FollowUps(task.story, log)
		s.tally.Gate.Follow(task.round.Round, task.story, followUps)
		queue.Add(followUps)
	}
	queue.Prune(task.story, log)
	if judge.IsViolation(t) {
		queue.NoteFinding(task.story)
	}
	if !damaged {
		return
	}
	queue.NoteDamage(task.story, log.Fault() == "")
	// Stop testing a worker or a scheduler: the other stories would wait for leases, only to find the same damage.
	wantsMore := s.test.Exhaustive || s.spec.Program.ServerFaults() != nil
	t.Fatal = s.rules.findsWork && !wantsMore && t.Finding != nil
}

func (s *search) learnTakeover(r *round) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.takeover = s.tally.TakeoverAfterKill()
	r.queue.Plan.LearnLease(s.takeover)
}

func (s *search) hasBudget() bool { return s.test.Budget > 0 }

func (s *search) conclude(total *explore.Total) {
	s.interruptRounds()
	s.test.Result.Notes = append(s.test.Result.Notes, s.growth.notes...)
	rounds, extra := s.schedule.Left()
	total.Spec = s.spec
	outOfTime := s.hasBudget() && s.test.Left() < time.Second
	if !s.tests.Began.IsZero() {
		s.recorded.Phases = s.phases()
		if outOfTime && rounds > 0 {
			s.recorded.ShortBudget = s.describeShortBudget()
		}
	}
	s.tally.Conclude(total, &s.test.Result, judge.Ending{
		RoundsLeft: rounds,
		ExtraLeft:  extra,
		HasBudget:  s.hasBudget(),
		OutOfTime:  outOfTime,
		Gate:       s.spec.Gate,

		Recorded:       s.recorded,
		WritesBaseline: s.test.Exhaustive,
	})
}
