package run

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Played is a run that has been judged. The caller must call one of its functions.
type Played struct {
	*reports.Run
	// Keep completes the run's folder, and returns the run as it is stored.
	Keep func() (*reports.Run, error)
	// Discard removes what the run has written.
	Discard func() error
	// Note adds an event of the harness to the history that Keep will store. It is nil if the run has its folder already.
	Note func(name string, value any)
}

// played returns the journal's run, which save stores.
func (r *journal) played(save func() (*reports.Run, error)) *Played {
	return &Played{Run: &r.summary, Discard: r.removeFolder, Keep: func() (*reports.Run, error) {
		kept, err := save()
		if err == nil && kept.Unsaved != nil && !r.options.GoOnUnsaved {
			return nil, kept.Unsaved
		}
		return kept, suggestSpace(err)
	}}
}

// Retell judges a story that no server plays, such as a recorded one. tell adds the story's events to its history,
// and returns why the story did not reach its end, or nil.
func Retell(sc *scenarios.Scenario, o Options, tell func(*history.Recorder) error) (*Played, error) {
	var text bytes.Buffer
	r := describe(sc, o)
	r.begin(history.NewRecorder(discard{&text}))
	r.finish(context.Background(), tell(r.events))
	if err := r.events.Close(); err != nil {
		return nil, err
	}
	return r.judge(text.Bytes())
}

// judge judges a run whose history is only in memory.
func (r *journal) judge(text []byte) (*Played, error) {
	h, err := history.Decode(bytes.NewReader(text), history.ReadOptions{Name: historyFile, Size: int64(len(text))})
	if err != nil {
		return nil, err
	}
	verdict.Judge(&r.summary, h, checker.Options{})
	played, next := r.played(func() (*reports.Run, error) { return r.saveWith(text) }), h.Events
	played.Note = func(name string, value any) {
		e := history.Event{Index: next, Time: h.End(), Process: history.Harness, Type: history.Info, F: name, Value: record.Encode(value)}
		text, next = append(text, e.String()+"\n"...), next+1
	}
	return played, nil
}

// saveWith is save for a run that has no folder yet.
func (r *journal) saveWith(text []byte) (*reports.Run, error) {
	r.summary.Known = r.options.Known
	err := r.makeFolder()
	if err == nil {
		err = os.WriteFile(filepath.Join(r.summary.Dir, historyFile), text, 0o600)
	}
	if isFull(err) {
		return &r.summary, r.checkUnsaved(text, errors.Join(err, r.removeFolder()))
	} else if err == nil {
		err = r.check()
	}
	if err != nil {
		return nil, err
	}
	return r.save()
}
