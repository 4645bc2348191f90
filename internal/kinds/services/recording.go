package services

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/explore"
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

// Record is Test on one lane. It also returns a recording of all that the search has observed, for Rerun.
// Only tests use recordings, which keep secrets and have no stable format.
func Record(ctx context.Context, t *explore.Test) ([]byte, error) {
	return recordSearch(ctx, t, false)
}

// recordSearch is Record. With wholePlan, the recording also has the stories that a reduced plan leaves out.
func recordSearch(ctx context.Context, t *explore.Test, wholePlan bool) ([]byte, error) {
	t.Subjects[0].Program.Parallel = 1
	events := &recording{}
	setting := execute.Setting{Tell: func(line string) { tell(t, line) }, Observe: events.add}
	err := withLanes(ctx, t, setting, func(l *lanes) error {
		s := newSearch(t, recordingLanes{lanes: l, events: events})
		s.wholePlan = wholePlan
		return s.run(ctx)
	})
	return events.text(), err
}

// line is the stored form of an event: one of execute.Setting.Observe, or an answer to an inquiry.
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
	Note      string `json:",omitempty"`
	Exchanges []storedExchange
	Tables    schema.Tables `json:",omitempty"`
}

type storedExchange struct {
	recorder.Exchange
	Changes []recorder.Change
}

type replayed execute.Replayed

var lineTypes = []any{
	ending{}, testRun{}, replayed{}, answer{},
	learn.Begin{}, learn.Trace{}, learn.Servers{}, learn.Copies{}, learn.Repeat{},
	learn.Idle{}, learn.FirstTry{}, learn.InTurn{}, learn.Counters{}, learn.Unlocked{}, learn.Alone{},
	learn.Restarted{}, learn.Apart{}, learn.Deferred{}, learn.Remembers{},
	learn.FirstRun{}, learn.RunsInTurn{}, learn.Advanced{},
	learn.NoItems{}, learn.FirstItem{}, learn.Joined{}, learn.OneItem{}, learn.SecondItem{}, learn.Glimpse{}, learn.Tick{},
}

// recording collects the events of one lane.
type recording struct {
	mu    sync.Mutex
	lines []line
}

func (r *recording) add(event any) {
	switch e := event.(type) {
	case execute.Played:
		event = endingOf(e)
	case execute.Replayed:
		event = replayed(e)
	case recorder.Recording:
		stored := testRun{Requests: e.Requests, Failure: e.Failure, Note: e.Note, Tables: e.Tables}
		for _, x := range e.Exchanges {
			stored.Exchanges = append(stored.Exchanges, storedExchange{Exchange: x, Changes: x.Changes()})
		}
		event = stored
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, line{Type: reflect.TypeOf(event).Name(), Value: record.Encode(event)})
}

// text returns a line of JSON for each event.
func (r *recording) text() (all []byte) {
	for _, l := range r.lines {
		all = fmt.Appendf(all, "%s\n", record.Encode(l))
	}
	return all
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

// readEvents returns the events in a recording. edit may change the JSON of each.
func readEvents(recorded io.Reader, edit func(json.RawMessage) json.RawMessage) (all []any, err error) {
	for lines := json.NewDecoder(recorded); lines.More(); {
		var l line
		if err := lines.Decode(&l); err != nil {
			return nil, err
		}
		i := slices.IndexFunc(lineTypes, func(x any) bool { return reflect.TypeOf(x).Name() == l.Type })
		if i < 0 {
			return nil, fmt.Errorf("the recording has a line of the unknown type %q", l.Type)
		}
		value := reflect.New(reflect.TypeOf(lineTypes[i]))
		if err := json.Unmarshal(edit(l.Value), value.Interface()); err != nil {
			return nil, err
		}
		all = append(all, value.Elem().Interface())
	}
	return all, nil
}
