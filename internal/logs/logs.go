// Package logs reads the logs that people have, and merges them into one history.
//
// A history that lockcheck or Jepsen wrote goes straight to package history. Everything else is read
// by package rows, whose rows become events (columns.go, meaning.go, event.go). message.go finds the
// fields of a row that tells its event in words. The events get one clock (clock.go, calendar.go)
// and one order (order.go). calls.go and holds.go add what their lines leave out, and write.go
// writes them as a history. docs/logs.md has the rules.
package logs

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/checker/models"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// Limits of what Open reads, besides history.MaxLine, stream.MaxSize and rows.MaxDepth.
const (
	MaxEvents = 50_000_000 // of all merged files
	MaxFields = 10_000     // different names of fields
)

// FormatCSV is a table with a header, whose cells are separated by commas, semicolons, tabs or bars.
const FormatCSV history.Format = "csv"

// FormatText is the format of plain-text and logfmt logs. They may also have lines of JSON.
const FormatText history.Format = "text"

// Values of Options.NameCase.
const (
	SameName      = "same"
	DistinctNames = "distinct"
)

// Options say how to read logs. If the logs are ambiguous without one of them, the error or
// Log.Reading names its flag.
type Options struct {
	Format   history.Format // detected if empty
	Fields   Fields
	Words    Words
	TimeUnit time.Duration // of times that are numbers
	TTLUnit  time.Duration // of leases that are numbers
	Dates    notation.Dates
	Date     time.Time // the first day of logs whose times lack a year or a date
	NameCase string    // whether names that differ only in case are one name
	// Checker says how the history will be judged.
	Checker checker.Options
	// Progress, if not nil, is called now and then with the bytes read so far.
	Progress func(bytes int64)

	software []string // whose built-in phrases apply; nil for all
}

// Interprets reports whether the options change how events are read. A history of lockcheck needs
// no such options.
func (o *Options) Interprets() bool {
	return !o.Fields.empty() || len(o.Words) > 0 || o.TimeUnit != 0 || o.TTLUnit != 0 || o.Dates != notation.Dates{} || o.NameCase != "" || !o.Date.IsZero() || o.software != nil
}

// Log is a history and how it was read.
type Log struct {
	History *history.History
	Reading verdict.Reading
	// Read are the options with which package history reads Text.
	Read history.ReadOptions

	text   stream.Source
	packed bool // text is in gzip
}

// Text returns a new reader of the history. It is valid until Close, and may seek only forward.
func (l *Log) Text() io.ReadSeeker {
	if !l.packed {
		return stream.Start(l.text)
	}
	in, _, err := stream.Unpack(stream.Start(l.text))
	if err != nil { // the file has changed, and its reader will say so
		return stream.Start(l.text)
	}
	return stream.Forward(in)
}

// Close frees the text of the history.
func (l *Log) Close() error { return l.text.Close() }

// ErrOption means that an option fits nothing in the logs.
var ErrOption = errors.New("wrong option")

// Open reads the files at paths and merges them by time. "-" is standard input. If a file cannot be
// read without a guess, the error is a *history.SyntaxError that names the flag to use.
func Open(paths []string, o Options) (*Log, error) {
	files, err := find(paths)
	if err != nil {
		return nil, err
	}
	r := newReader(&o, files)
	for _, f := range files {
		src, err := f.open()
		if err != nil {
			return nil, err
		}
		if len(files) == 1 && !o.Interprets() {
			if l, err := readHistory(f, src, &o); err != nil {
				return nil, errors.Join(err, src.Close())
			} else if l != nil {
				return l, nil
			}
		}
		if err := errors.Join(r.readFile(f, src), src.Close()); err != nil {
			return nil, err
		}
	}
	return r.merge()
}

// merge makes a history of all events that were read.
func (r *reader) merge() (*Log, error) {
	if err := r.settle(); err != nil {
		return nil, err
	}
	if err := r.setClock(); err != nil {
		return nil, err
	}
	r.doubtOneClient()
	r.findStandalone()
	if r.reading.OnlyMutex && r.Checker.Model == models.Lease {
		return nil, fmt.Errorf("%w: --model %s needs the times of requests, which the logs lack", ErrOption, models.Lease)
	}
	r.order()
	missing := r.missingCalls()
	r.followHolds()
	return r.write(missing)
}

func (r *reader) note(format string, args ...any) {
	r.reading.Notes = append(r.reading.Notes, fmt.Sprintf(format, args...))
}
