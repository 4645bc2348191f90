package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// Rerun is Test on a recording from Record. It starts no server and no program.
func Rerun(ctx context.Context, t *explore.Test, recorded io.Reader) error {
	events, err := readEvents(recorded, slices.Clone)
	if err != nil {
		return err
	}
	return newSearch(t, newRerun(t, events)).run(ctx)
}

// rerun implements executors with a recording. Today's rules learn from its observations, and judge its stories.
type rerun struct {
	answers

	test    *explore.Test
	config  *program.Config
	stories []retold
	played  []string // a line for each story that the search has asked for

	model    *learn.Model
	complete bool                 // the model has had all its observations
	refusal  error                // the model's error since the last story
	app      *execute.Application // from the recorded tests until the next story
	replays  map[int][]routes.Replay
}

type retold struct {
	ending
	judgement *oracle.Judgement // nil if the story sent no request
	result    execute.Result
}

func newRerun(test *explore.Test, events []any) *rerun {
	config := test.Subjects[0].Program
	r := &rerun{test: test, config: config, model: learn.New(config, strings.Clone), replays: map[int][]routes.Replay{}}
	for _, event := range events {
		switch e := event.(type) {
		case learn.Observation:
			r.learn(e)
		case testRun:
			r.addTests(e)
		case replayed:
			r.replays[e.Index] = append(r.replays[e.Index], r.app.FilterReplay(r.model, e.Replay, slices.Concat(e.Changes, e.Filtered)))
		case ending:
			r.addStory(e)
		case answer:
			r.answers = append(r.answers, e)
		}
	}
	return r
}

func (r *rerun) learn(o learn.Observation) {
	switch o := o.(type) {
	case learn.Begin:
		r.complete = false
		r.refusal = nil
	case learn.Remembers:
		r.refusal = nil
		if n := len(r.stories); n > 0 && r.complete { // the last story is played again on new copies
			r.stories[n-1].result.Failure = oracle.Missed("%s", o.Difference)
		}
	}
	if r.refusal == nil {
		r.refusal = r.model.Learn(o)
	}
	if _, isLast := o.(learn.Copies); isLast && r.refusal == nil {
		r.complete = true
	}
}

func (r *rerun) addTests(stored testRun) {
	r.app = &execute.Application{Recording: recorder.Recording{Requests: stored.Requests, Failure: stored.Failure, Note: stored.Note, Tables: stored.Tables}}
	for _, x := range stored.Exchanges {
		x.Exchange.Changes = func() []recorder.Change { return x.Changes }
		r.app.Recording.Exchanges = append(r.app.Recording.Exchanges, x.Exchange)
	}
	r.app.Catalog = routes.New(r.app.Recording.Exchanges, strings.Clone)
}

func (r *rerun) nextReplay(recorded *routes.Request, _ time.Duration) routes.Replay {
	left := r.replays[recorded.Index]
	if len(left) == 0 {
		panic("the recording lacks a replay of " + recorded.Route + ": record it again")
	}
	r.replays[recorded.Index] = left[1:]
	return left[0]
}

func (r *rerun) addStory(e ending) {
	x := retold{ending: e}
	failure := cmp.Or(r.refusal, e.failure())
	switch {
	case r.app != nil:
		r.app.FindCandidates(r.config, r.nextReplay)
		x.result.Application = r.app
	case e.onlyMakesModel():
		failure = cmp.Or(e.failure(), r.refusal)
	case !r.complete:
		x.result.NoModel = failure
	case e.Story != nil:
		judgement, doubt := oracle.New(r.model).Judge(e.Story)
		x.judgement = judgement
		failure = cmp.Or(failure, doubt)
	}
	x.result.Knowledge = r.model.Knowledge
	x.result.Notes = r.model.Notes()
	x.result.Failure = failure
	r.stories = append(r.stories, x)
	r.refusal = nil
	r.app = nil
}

func (*rerun) room() int                { return 1 }
func (*rerun) roomier() <-chan struct{} { return nil }
func (*rerun) notes() []string          { return nil }

// awaitTimers returns the last model of the recording, which has any timer that the recorded search has found.
func (r *rerun) awaitTimers(context.Context) (execute.Result, bool) {
	return execute.Result{Knowledge: r.model.Knowledge, Notes: r.model.Notes()}, r.complete
}

func (*rerun) wanted() int { return 1 }

func (*rerun) openLane(context.Context, explore.Case, bool) (furtherLane, *execute.Application, error) {
	return nil, nil, errors.New("a recording has one lane")
}

func (r *rerun) play(c explore.Case, _ execute.Pace) (execution, error) {
	i := slices.IndexFunc(r.stories, func(x retold) bool { return slices.Equal(x.Moves, c.Scenario.Moves) })
	if i < 0 {
		return execution{}, fmt.Errorf("the recording lacks the story %q. If the search is right to play it, record it again", c.Scenario.Summary)
	}
	x := r.stories[i]
	r.stories = slices.Delete(r.stories, i, i+1)
	played, err := run.Retell(c.Scenario, r.test.Options(c), func(events *history.Recorder) error {
		record.Note(events, history.Event{F: servicelog.BeginEvent})
		if x.judgement != nil {
			x.judgement.Record(events)
		}
		return x.result.Failure
	})
	switch {
	case err != nil, x.Moves == nil:
	case !x.onlyMakesModel():
		r.played = append(r.played, fmt.Sprintf("%s: %s", verdictOf(played.Run), c.Scenario.Summary))
	case x.result.Failure != nil:
		r.played = append(r.played, fmt.Sprintf("## %s: %v", x.Moves[0].Name, x.result.Failure))
	default:
		r.played = append(r.played, fmt.Sprintf("## %s: planned", x.Moves[0].Name))
		r.played = append(r.played, planLines(plan.New(r.config, x.result.Knowledge), "  ")...)
	}
	return execution{played: played, Result: x.result}, err
}

func verdictOf(r *reports.Run) string {
	if h := r.Harm(); h != nil {
		return fmt.Sprintf("%s, takes %s", h, r.Takes)
	}
	return string(r.Status)
}

func planLines(p *plan.Plan, indent string) (lines []string) {
	for _, s := range p.Stories() {
		if !s.Implied {
			lines = append(lines, indent+s.Theme+": "+s.Summary)
		}
	}
	return lines
}
