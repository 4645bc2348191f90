package services

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/scenarios"
)

// A recording has a line of JSON for each event of execute.Setting.Observe in one search, in gzip.
type line struct {
	Type  string
	Value json.RawMessage
}

// ending is the stored form of execute.Played.
type ending struct {
	Moves                        []scenarios.Move
	Story                        *oracle.Story
	Failure                      string `json:",omitempty"`
	Inconclusive, Missed, NoRace bool   `json:",omitempty"`
}

// testRun is the stored form of recorder.Recording.
type testRun struct {
	Requests  int
	Failure   string `json:",omitempty"`
	Exchanges []storedExchange
	Tables    schema.Tables `json:",omitempty"`
}

type storedExchange struct {
	recorder.Exchange
	Changes []recorder.Change
}

type replayed execute.Replayed

var lineTypes = []any{
	ending{}, testRun{}, replayed{}, learn.Begin{}, learn.Trace{}, learn.Servers{}, learn.Copies{}, learn.Repeat{},
	learn.Idle{}, learn.FirstTry{}, learn.InTurn{}, learn.Counters{}, learn.Unlocked{}, learn.Alone{},
	learn.Restarted{}, learn.Apart{}, learn.Deferred{}, learn.Remembers{},
	learn.FirstRun{}, learn.RunsInTurn{}, learn.Advanced{},
	learn.NoItems{}, learn.FirstItem{}, learn.Joined{}, learn.OneItem{}, learn.SecondItem{}, learn.Glimpse{}, learn.Tick{},
}

// recording collects the events of one lane.
type recording struct{ lines []line }

func (r *recording) add(event any) {
	switch e := event.(type) {
	case execute.Played:
		event = endingOf(e)
	case execute.Replayed:
		event = replayed(e)
	case recorder.Recording:
		stored := testRun{Requests: e.Requests, Failure: e.Failure, Tables: e.Tables}
		for _, x := range e.Exchanges {
			stored.Exchanges = append(stored.Exchanges, storedExchange{Exchange: x, Changes: x.Changes()})
		}
		event = stored
	}
	r.lines = append(r.lines, line{Type: reflect.TypeOf(event).Name(), Value: record.Encode(event)})
}

// endingOf leaves out a failure that the model can find again from the observations.
func endingOf(p execute.Played) ending {
	e := ending{Moves: p.Moves, Story: p.Story}
	if p.Failure == nil || (p.ByModel && !e.onlyMakesModel()) {
		return e
	}
	e.Failure = p.Failure.Error()
	e.Inconclusive = record.IsInconclusive(p.Failure)
	e.Missed = errors.Is(p.Failure, oracle.ErrMissed)
	e.NoRace = errors.Is(p.Failure, candidate.ErrNoRace)
	return e
}

// onlyMakesModel reports whether the story begins a round of an application. Its observations may belong to several samples.
func (e ending) onlyMakesModel() bool {
	round, rest := move.CutCandidate(e.Moves)
	return round != "" && len(rest) == 0
}

func (e ending) failure() error {
	switch {
	case e.NoRace:
		return candidate.ErrNoRace
	case e.Missed:
		return oracle.Missed("%s", strings.TrimPrefix(e.Failure, oracle.ErrMissed.Error()+": "))
	case e.Inconclusive:
		return record.Inconclusive(errors.New(e.Failure))
	case e.Failure != "":
		return errors.New(e.Failure)
	}
	return nil
}

func (r *recording) save(path string) error {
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
