package record

import (
	"encoding/json"
	"errors"

	"github.com/lockcheck/lockcheck/history"
)

// Note records an event of the run itself.
func Note(events *history.Recorder, e history.Event) {
	e.Process, e.Type = history.Harness, history.Info
	events.Record(e)
}

// Remark records something that a reader of the report should know.
func Remark(events *history.Recorder, text string) {
	Note(events, history.Event{F: RemarkEvent, Error: text})
}

// Encode returns v as JSON. v must be a value that can always be encoded.
func Encode(v any) json.RawMessage {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// Inconclusive marks an error that makes a run prove nothing, although the environment works.
func Inconclusive(err error) error { return inconclusive{err} }

// IsInconclusive reports whether err wraps an error that Inconclusive has marked.
func IsInconclusive(err error) bool {
	_, ok := errors.AsType[inconclusive](err)
	return ok
}

type inconclusive struct{ error }

func (i inconclusive) Unwrap() error { return i.error }
