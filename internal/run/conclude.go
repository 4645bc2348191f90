package run

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/reports/page"
)

// ErrNoRun means that a folder does not belong to a run.
var ErrNoRun = errors.New("not a run's folder")

// CheckOptions say how recorded histories are read and checked.
type CheckOptions struct {
	Gate    []string // properties whose violation counts; nil means those that the run has stored, or all
	Checker checker.Options
	Read    history.ReadOptions
}

// CheckRun judges the history in a run's folder, even if the run was killed.
// It changes nothing, and the result is the same each time.
func CheckRun(dir string, o CheckOptions) (*reports.Run, error) {
	summary, err := readRun(dir)
	if err != nil {
		return nil, err
	}
	return check(summary, filepath.Join(dir, historyFile), o)
}

// HistoryOf returns the path of the history in a run's folder, and the run's gate.
func HistoryOf(dir string) (path string, gate []string, err error) {
	summary, err := readRun(dir)
	if err != nil {
		return "", nil, err
	}
	return filepath.Join(dir, historyFile), summary.Gate, nil
}

// readRun reads the description of a run from its folder.
func readRun(dir string) (*reports.Run, error) {
	path := filepath.Join(dir, runFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, fmt.Errorf("%s: %w: there is no %s in it", dir, ErrNoRun, runFile)
	}
	if err != nil {
		return nil, err
	}
	var summary reports.Run
	if err := json.Unmarshal(b, &summary); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", path, ErrNoRun, err)
	}
	summary.Dir, summary.Page = dir, pageOf(dir) // the folder may have been moved
	return &summary, nil
}

// pageOf returns the absolute path of the page in a run's folder, or "" if there is none.
func pageOf(dir string) string {
	path, err := filepath.Abs(filepath.Join(dir, PageFile))
	if err != nil {
		return ""
	}
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}

// CheckLog judges a history outside a run's folder. h was decoded from text, which is at its start.
func CheckLog(h *history.History, text io.ReadSeeker, reading *verdict.Reading, o CheckOptions) (*reports.Run, error) {
	return judge(&reports.Run{}, h, text, reading, o)
}

// finish records the last events. failure says why the run did not reach its end; nil means that it did.
func (r *journal) finish(ctx context.Context, failure error) {
	if failure != nil {
		// Record the failure in the history, so that later checks of the folder give the
		// same result.
		reason := record.ErrorEvent
		if ctx.Err() != nil {
			reason = record.InterruptEvent
		} else if record.IsInconclusive(failure) {
			reason = record.InconclusiveEvent
		}
		record.Note(r.events, history.Event{F: reason, Error: withoutRepeats(failure.Error())})
	}
	record.Note(r.events, history.Event{F: record.EndEvent})
}

// withoutRepeats drops a line of a message if an earlier line ends with the same text. A
// client's error occurs twice: in its operation, and again when the client is closed.
func withoutRepeats(message string) string {
	var lines []string
	for line := range strings.SplitSeq(message, "\n") {
		if !slices.ContainsFunc(lines, func(earlier string) bool { return strings.HasSuffix(earlier, line) }) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// close ends the history.
func (r *journal) close() error {
	if err := r.events.Close(); err != nil {
		return r.withFolder(err)
	}
	return nil
}

// withFolder adds to an error of the history where the rest of it is.
func (r *journal) withFolder(err error) error {
	return fmt.Errorf("%s: %w; lockcheck check can judge the events recorded before", r.summary.Dir, err)
}

// check judges the history in the run's folder.
func (r *journal) check() error {
	_, err := check(&r.summary, filepath.Join(r.summary.Dir, historyFile), CheckOptions{})
	return err
}

// save writes the result, the report and the pictures of a run that has been checked into its folder. A
// file that cannot be written is no error: see [reports.Run.Unsaved].
func (r *journal) save() (*reports.Run, error) {
	summary := &r.summary
	// The verdict is valid even if a picture is missing.
	drawing := func(w io.Writer) error { return page.Write(w, summary) }
	for _, err := range []error{visualize(summary), writeFile(filepath.Join(summary.Dir, PageFile), drawing)} {
		if err != nil {
			summary.Remarks = append(summary.Remarks, "a picture is missing: "+err.Error())
		}
	}
	summary.Page = pageOf(summary.Dir)
	report := func(w io.Writer) error {
		return reports.Text(w, summary, reports.Options{Width: 100, Verbose: true})
	}
	unsaved := cmp.Or(writeJSON(filepath.Join(summary.Dir, runFile), summary), writeFile(filepath.Join(summary.Dir, reportFile), report))
	// The names in the report refer to the history's memory. Return a copy, so that
	// callers with thousands of runs can drop their histories.
	text, err := json.Marshal(summary)
	if err != nil {
		return nil, err
	}
	kept := &reports.Run{History: summary.History, Page: summary.Page, Unusable: summary.Unusable, Events: summary.Events, Timeless: summary.Timeless}
	err = json.Unmarshal(text, kept)
	kept.Unsaved = suggestSpace(unsaved)
	return kept, err
}

// writeFile writes a file of a run's folder, wholly or not at all.
func writeFile(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err == nil {
		if err = errors.Join(write(f), f.Close()); err != nil {
			err = errors.Join(err, os.Remove(path))
		}
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", filepath.Base(path), err)
	}
	return nil
}

// visualize writes porcupine's picture of each violation into the run's
// folder, if porcupine can draw it.
func visualize(r *reports.Run) error {
	for _, property := range checker.PropertyNames() {
		if r.Verdict(property) != checker.Violated || r.OfProgram() {
			continue
		}
		var picture bytes.Buffer
		if err := checker.Visualize(r.History, checker.Options{}, property, &picture); err != nil {
			if errors.Is(err, checker.ErrNothingToShow) {
				continue
			}
			return err
		}
		path := filepath.Join(r.Dir, "porcupine-"+property+".html")
		if err := writeFile(path, func(w io.Writer) error { _, err := picture.WriteTo(w); return err }); err != nil {
			return err
		}
	}
	return nil
}

// check judges the history at path and completes the summary.
func check(summary *reports.Run, path string, o CheckOptions) (*reports.Run, error) {
	h, err := history.Open(path, o.Read)
	if err != nil {
		return nil, err
	}
	text, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer text.Close()
	o.Read.Name = path
	return judge(summary, h, text, &verdict.Reading{}, o)
}

// judge completes the summary from the history h, which was decoded from text.
func judge(summary *reports.Run, h *history.History, text io.ReadSeeker, reading *verdict.Reading, o CheckOptions) (_ *reports.Run, err error) {
	if len(o.Gate) > 0 {
		summary.Gate = o.Gate
	}
	rep := verdict.JudgeLog(summary, h, o.Checker, reading)
	summary.Diagnosis = cause.Find(summary)
	summary.Events, err = eventsToShow(rep, h, text, o.Read)
	return summary, err
}

// Limits for the events in a report. If a history has more than wholeHistory events, the
// report shows only those around a witness. Without a witness, it shows no events if there
// are more than plainHistory.
const (
	plainHistory = 100
	wholeHistory = 5000
	nearWitness  = 100 // number of events to show before and after a witness
)

// eventsToShow returns the events that a report shows.
func eventsToShow(rep *checker.Report, h *history.History, text io.ReadSeeker, o history.ReadOptions) ([]history.Event, error) {
	first, last := int64(0), int64(math.MaxInt64)
	switch witness := slices.ContainsFunc(rep.Properties, func(p checker.Property) bool { return p.Witness != nil }); {
	case worklog.Read(h.Other) != nil, servicelog.In(h.Other): // the diagram needs all of its few events
	case !witness && h.Events > plainHistory:
		return nil, nil
	case h.Events > wholeHistory:
		first, last = aroundWitness(rep)
	}
	s, err := h.NewScannerNear(text, o, first)
	if err != nil {
		return nil, err
	}
	var events []history.Event
	for s.Scan() {
		if i := s.Index(); i >= first && i <= last {
			events = append(events, s.Event())
		} else if i > last {
			return events, nil
		}
	}
	return events, s.Err()
}

// aroundWitness returns the range of indexes around the first witness.
func aroundWitness(rep *checker.Report) (first, last int64) {
	for _, p := range rep.Properties {
		if w := p.Witness; w != nil && len(w.Events) > 0 {
			return w.Events[0] - nearWitness, w.Events[len(w.Events)-1] + nearWitness
		}
	}
	return 0, nearWitness
}
