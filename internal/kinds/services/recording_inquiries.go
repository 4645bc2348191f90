package services

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file records what the explanation of a finding asks a lane: source lines, and trials of repairs.

// answer is the stored result of one such question.
type answer struct {
	Question string
	Origins  []servicelog.Origin `json:",omitempty"`
	Log      *servicelog.Log     `json:",omitempty"`
	Requests int                 `json:",omitempty"`

	Failure         string `json:",omitempty"`
	Refuted, Missed bool   `json:",omitempty"`
}

func askLines(calls []execute.Blamed) string {
	var places []any
	for _, c := range calls {
		places = append(places, c.Request, c.Place())
	}
	return "lines " + string(record.Encode(places))
}

func askPlay(repair race.Repair, moves []scenarios.Move) string {
	return "play " + string(record.Encode(moves)) + " with " + repair.Advice
}

func askRepeat(repair race.Repair) string { return "repeat with " + repair.Advice }

// failedWith returns the answer with an error, which may be nil.
func (a answer) failedWith(err error) answer {
	if err != nil {
		a.Failure = err.Error()
		_, a.Refuted = errors.AsType[execute.Refutation](err)
		a.Missed = errors.Is(err, oracle.ErrMissed)
	}
	return a
}

func (a answer) failure() error {
	if a.Refuted {
		return execute.Refutation(a.Failure)
	}
	return ending{Failure: a.Failure, Missed: a.Missed}.failure()
}

// recordingLanes adds the answers of its lanes to a recording.
type recordingLanes struct {
	*lanes
	events *recording
}

func (l recordingLanes) locate(ctx context.Context, calls []execute.Blamed) []servicelog.Origin {
	origins := l.lanes.locate(ctx, calls)
	l.events.add(answer{Question: askLines(calls), Origins: origins})
	return origins
}

func (l recordingLanes) withWorkshop(use func(explain.Workshop)) {
	l.lanes.withWorkshop(func(w explain.Workshop) { use(recordingWorkshop{live: w, events: l.events}) })
}

type recordingWorkshop struct {
	live   explain.Workshop
	events *recording
}

func (w recordingWorkshop) PlayRepaired(ctx context.Context, repair race.Repair, pace execute.Pace, moves []scenarios.Move) (*servicelog.Log, error) {
	log, err := w.live.PlayRepaired(ctx, repair, pace, moves)
	w.events.add(answer{Question: askPlay(repair, moves), Log: log}.failedWith(err))
	return log, err
}

func (w recordingWorkshop) RepeatRepaired(ctx context.Context, repair race.Repair, deadline time.Time) (int, error) {
	requests, err := w.live.RepeatRepaired(ctx, repair, deadline)
	w.events.add(answer{Question: askRepeat(repair), Requests: requests}.failedWith(err))
	return requests, err
}

// answers gives each recorded answer once, in the place of a lane. A recording without answers finds no lines, and tries no repair.
type answers []answer

func (all *answers) take(question string) answer {
	i := slices.IndexFunc(*all, func(a answer) bool { return a.Question == question })
	if i < 0 {
		return answer{Failure: "the recording lacks this trial"}
	}
	found := (*all)[i]
	*all = slices.Delete(*all, i, i+1)
	return found
}

func (all *answers) locate(_ context.Context, calls []execute.Blamed) []servicelog.Origin {
	return all.take(askLines(calls)).Origins
}

func (all *answers) withWorkshop(use func(explain.Workshop)) {
	if len(*all) > 0 {
		use(all)
	}
}

func (all *answers) PlayRepaired(_ context.Context, repair race.Repair, _ execute.Pace, moves []scenarios.Move) (*servicelog.Log, error) {
	a := all.take(askPlay(repair, moves))
	return a.Log, a.failure()
}

func (all *answers) RepeatRepaired(_ context.Context, repair race.Repair, _ time.Time) (int, error) {
	a := all.take(askRepeat(repair))
	return a.Requests, a.failure()
}
