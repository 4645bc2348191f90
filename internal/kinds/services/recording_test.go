package services

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/kinds/services/tour"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/scenarios"
)

// A recording has a line of JSON for each observation and each story of one search, in gzip.
type line struct {
	Type  string
	Value json.RawMessage
}

// ending is a story in a recording.
type ending struct {
	Moves                        []scenarios.Move
	Story                        *oracle.Story
	Failure                      string `json:",omitempty"`
	Inconclusive, Missed, NoRace bool   `json:",omitempty"`
}

var lineTypes = []any{
	ending{}, testRun{}, replayed{}, learn.Begin{}, learn.Trace{}, learn.Servers{}, learn.Copies{}, learn.Repeat{},
	learn.Idle{}, learn.FirstTry{}, learn.InTurn{}, learn.Counters{}, learn.Unlocked{}, learn.Alone{}, learn.Restarted{}, learn.Apart{}, learn.Deferred{}, learn.Remembers{},
	learn.FirstRun{}, learn.RunsInTurn{}, learn.Advanced{},
	learn.NoItems{}, learn.FirstItem{}, learn.Joined{}, learn.OneItem{}, learn.SecondItem{}, learn.Glimpse{}, learn.Tick{},
}

// recorder is a replicas.Witness for one lane.
type recorder struct{ lines []line }

func (r *recorder) add(value any) {
	r.lines = append(r.lines, line{reflect.TypeOf(value).Name(), record.Encode(value)})
}

func (r *recorder) Learnt(o learn.Observation) { r.add(o) }

func (r *recorder) Played(moves []scenarios.Move, story *oracle.Story, failure error) {
	e := ending{Moves: moves, Story: story, Inconclusive: record.IsInconclusive(failure), Missed: errors.Is(failure, oracle.ErrMissed)}
	if failure != nil {
		e.Failure = failure.Error()
		e.NoRace = errors.Is(failure, tour.ErrNoRace)
	}
	r.add(e)
}

func (r *recorder) save(path string) error {
	root, _ := filepath.Abs("../../..") // the programs' error messages name their files
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	packed, _ := gzip.NewWriterLevel(f, gzip.BestCompression)
	for _, l := range r.lines {
		_, failure := fmt.Fprintln(packed, strings.ReplaceAll(string(record.Encode(l)), root+"/", ""))
		err = errors.Join(err, failure)
	}
	return errors.Join(err, packed.Close(), f.Close())
}

// readRecording returns the observations and the endings in a recording. edit may change the JSON of each.
func readRecording(t testing.TB, path string, edit func(json.RawMessage) json.RawMessage) (all []any) {
	f, err := os.Open(path)
	if err != nil {
		t.Fatalf("%v: make recordings writes it", err)
	}
	defer f.Close()
	packed, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for lines := json.NewDecoder(packed); lines.More(); {
		var l line
		err := lines.Decode(&l)
		i := slices.IndexFunc(lineTypes, func(x any) bool { return reflect.TypeOf(x).Name() == l.Type })
		if err != nil || i < 0 {
			t.Fatalf("%s has a line of the type %q: %v", path, l.Type, err)
		}
		value := reflect.New(reflect.TypeOf(lineTypes[i]))
		if err := json.Unmarshal(edit(l.Value), value.Interface()); err != nil {
			t.Fatal(err)
		}
		all = append(all, value.Elem().Interface())
	}
	return all
}

// rerun is a theatre whose stories come from a recording. Today's rules learn from its observations, and judge its stories.
type rerun struct {
	test    *explore.Test
	stories []retold
	played  []string // a line for each story that the search has asked for
}

type retold struct {
	moves     []scenarios.Move
	judgement *oracle.Judgement // nil if the story sent no request
	failure   error
	result    replicas.Result
}

func newRerun(test *explore.Test, recording []any) *rerun {
	r, config := &rerun{test: test}, test.Subjects[0].Program
	m, complete := learn.New(config, strings.Clone), false
	itinerary := itineraryOf(config, recording)
	var refusal error // by the model, since the last story
	for _, value := range recording {
		if _, begins := value.(learn.Begin); begins {
			complete, refusal = false, nil
		}
		if _, refreshes := value.(learn.Remembers); refreshes {
			refusal = nil
			if n := len(r.stories); n > 0 && complete { // the player repeats the last story
				r.stories[n-1].failure, r.stories[n-1].result.Missed = oracle.Missed("%s", value.(learn.Remembers).Difference), true
			}
		}
		if o, ok := value.(learn.Observation); ok && refusal == nil {
			refusal = m.Learn(o)
			_, last := o.(learn.Copies)
			complete = complete || last && refusal == nil
		} else if e, ok := value.(ending); ok {
			x := retold{moves: e.Moves, failure: cmp.Or(refusal, e.failure())}
			if config.Records() && e.Story == nil {
				x.failure = e.failure()
			}
			if e.Story != nil && complete {
				judgement, doubt := oracle.New(m).Judge(e.Story)
				x.judgement, x.failure = judgement, cmp.Or(x.failure, doubt)
			}
			if x.result = (replicas.Result{Knowledge: m.Knowledge, Notes: m.Notes().Lines(), Missed: errors.Is(x.failure, oracle.ErrMissed)}); !complete {
				x.result.Unlearnt = x.failure
			}
			x.result.Failure = x.failure
			if config.Records() {
				x.result.Itinerary = itinerary
				x.result.Unlearnt = nil
			}
			r.stories, refusal = append(r.stories, x), nil
		}
	}
	return r
}

func (e ending) failure() error {
	switch {
	case e.NoRace:
		return tour.ErrNoRace
	case e.Missed:
		return oracle.Missed("%s", strings.TrimPrefix(e.Failure, oracle.ErrMissed.Error()+": "))
	case e.Inconclusive:
		return record.Inconclusive(errors.New(e.Failure))
	case e.Failure != "":
		return errors.New(e.Failure)
	}
	return nil
}

func (*rerun) locate(context.Context, []replicas.Blamed) []servicelog.Origin { return nil }

func (*rerun) room() int { return 1 }

func (r *rerun) play(c explore.Case, _ replicas.Pace) (*run.Played, replicas.Result, error) {
	i := slices.IndexFunc(r.stories, func(x retold) bool { return slices.Equal(x.moves, c.Scenario.Moves) })
	if i < 0 {
		return nil, replicas.Result{}, fmt.Errorf("the recording lacks the story %q. If the search is right to play it, run make recordings", c.Scenario.Summary)
	}
	x := r.stories[i]
	r.stories = slices.Delete(r.stories, i, i+1)
	played, err := run.Retell(c.Scenario, r.test.Options(c), func(events *history.Recorder) error {
		if record.Note(events, history.Event{F: servicelog.BeginEvent}); x.judgement != nil {
			x.judgement.Record(events)
		}
		return x.failure
	})
	if len(x.moves) == 1 && strings.HasPrefix(x.moves[0].Name, "from-") {
		r.played = append(r.played, fmt.Sprintf("## %s: %v", x.moves[0].Name, cmp.Or[any](x.failure, "planned")))
		if x.failure == nil {
			for _, planned := range (plan{Knowledge: x.result.Knowledge, config: r.test.Subjects[0].Program}).stories() {
				r.played = append(r.played, "  "+planned.theme+": "+planned.summary)
			}
		}
	} else if err == nil && x.moves != nil {
		r.played = append(r.played, fmt.Sprintf("%s: %s", verdictOf(played.Run), c.Scenario.Summary))
	}
	return played, x.result, err
}
