package run

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// Played is a run whose history is in memory, until it has turned out to be worth keeping.
type Played struct {
	*reports.Run
	journal *journal
	text    []byte
}

// judge judges the text of the run's history.
func (r *journal) judge(text []byte) (*Played, error) {
	h, err := history.Decode(bytes.NewReader(text), history.ReadOptions{Name: historyFile, Size: int64(len(text))})
	if err != nil {
		return nil, err
	}
	verdict.Judge(&r.summary, h, checker.Options{})
	return &Played{&r.summary, r, text}, nil
}

// Keep writes the run's folder. If the disk is full, it says so in the run's field Unsaved.
func (p *Played) Keep() (*reports.Run, error) {
	r, o := p.journal, p.journal.options
	r.summary.Known, o.Keep = o.Known, nil
	err := r.makeFolder()
	if err == nil {
		err = os.WriteFile(filepath.Join(r.summary.Dir, historyFile), p.text, 0o600)
	}
	if isFull(err) {
		return r.concludeUnsaved(p.text, errors.Join(err, r.removeFolder()), o)
	} else if err != nil {
		return nil, err
	}
	return conclude(&r.summary, o)
}
