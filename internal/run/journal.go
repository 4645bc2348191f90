package run

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/safename"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Files of a run's folder.
const (
	historyFile = "history.jsonl"
	PageFile    = "page.html"
	runFile     = "run.json"
	reportFile  = "report.txt"
	SourceFile  = "scenario.yaml"
)

// journal is what a run leaves behind: a folder with its history, its verdict and its
// reports.
type journal struct {
	scenario *scenarios.Scenario
	options  Options       // with the defaults filled in
	asked    time.Duration // requested lease; options.TTL is longer if the backend cannot grant one that short
	summary  reports.Run
	events   *history.Recorder
	secrets  secret.Set     // to hide in everything that the run writes
	unkept   error          // why the secrets could not be stored for a replay
	file     *historyWriter // of events, for a run with a folder
	spare    error          // why the run has a temporary folder instead of its own, or nil
}

// newJournal creates the run's folder and starts its history.
func newJournal(sc *scenarios.Scenario, o Options) (*journal, error) {
	r := describe(sc, o)
	r.secrets = o.Secrets()
	err := r.makeFolder()
	if err == nil {
		r.file, err = createHistory(r.summary.Dir, o.GoOnUnsaved)
	}
	if o.GoOnUnsaved && isFull(err) {
		err = r.useSpare(err)
	}
	if err != nil {
		return nil, err
	}
	events := history.NewRecorder(r.file)
	r.begin(events)
	if r.unkept != nil {
		record.Remark(events, "lockcheck replay cannot repeat this run, because its passwords could not be stored: "+r.unkept.Error())
	}
	return r, nil
}

// describe returns a journal that has no folder and no history yet.
func describe(sc *scenarios.Scenario, o Options) *journal {
	if len(sc.Messages) > 0 {
		sc = tolerant(sc)
	}
	asked := cmp.Or(o.TTL, sc.TTL.Of(0))
	o.TTL = o.Lease(sc)
	o.Resource = ResourceOf(o.Backend, o.Resource)
	o.Runtime = cmp.Or(o.Runtime, LocalRuntime)
	var faults []string
	for _, f := range sc.Messages {
		faults = append(faults, f.String())
	}
	if o.Program != nil {
		o.Backend.Name, faults = o.Program.Backend, []string{sc.Summary} // reports show the backend's name as the user typed it
	}
	return &journal{scenario: sc, options: o, asked: asked, summary: reports.Run{
		Schema:    reports.Schema,
		Scenario:  sc.Name,
		Summary:   sc.Summary,
		Backend:   o.Backend.Name,
		Resource:  o.Resource,
		Variant:   o.Variant,
		Runtime:   o.Runtime,
		Seed:      o.Seed,
		Repeat:    o.Repeat,
		TTL:       o.TTL,
		Versions:  map[string]string{},
		Replay:    o.Replay,
		AtMessage: strings.Join(faults, " and "),
		Violates:  sc.Violates,
		Known:     o.Known,
		Accepted:  o.Accepted,
		Gate:      o.Gate,
	}}
}

// makeFolder creates the run's folder, and writes the scenario and the options into it.
func (r *journal) makeFolder() (err error) {
	lock := fmt.Sprintf("-%s-%s", r.options.Backend.Name, r.options.Resource)
	if r.options.Variant != "" {
		lock += "-" + r.options.Variant
	}
	name := safename.Fit(r.scenario.Name, longestRunName-len(lock), safename.Portable) + lock
	if r.summary.Dir, err = makeRunDir(r.options.Out, name); err != nil {
		return err
	}
	if r.summary.Replay == "" {
		r.summary.Replay = ownName() + " replay " + shell.Quote(r.summary.Dir)
	}
	if err := writeJSON(filepath.Join(r.summary.Dir, runFile), r.summary); err != nil {
		return err
	}
	source, err := sourceOf(r.scenario)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(r.summary.Dir, SourceFile), source, 0o600); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	var stored storedSpec
	stored, r.unkept = store(r.options.Spec, r.options.Secrets())
	return writeJSON(filepath.Join(r.summary.Dir, specFile), stored)
}

// WithFaults returns a scenario with more faults at messages. Only a run's folder has a source
// that contains them, because writing one takes long compared with a run in virtual time.
func WithFaults(sc *scenarios.Scenario, faults ...scenarios.MessageFault) *scenarios.Scenario {
	d := *sc
	d.Messages, d.SingleFaults = slices.Concat(sc.Messages, faults), false
	return &d
}

// sourceOf returns a scenario's source, including the faults that WithFaults has added. A
// generated story gets its source only here.
func sourceOf(sc *scenarios.Scenario) ([]byte, error) {
	if sc.Source == nil {
		return scenarios.MovesFile(sc), nil
	}
	if !slices.ContainsFunc(sc.Messages, func(f scenarios.MessageFault) bool { return f.Line == 0 }) {
		return sc.Source, nil
	}
	edited, err := sc.Edit(scenarios.Edit{
		Comment: sc.Name + " with faults at messages.", Fields: map[string]string{"single_faults": ""}, Messages: sc.Messages,
	})
	if err != nil {
		return nil, err
	}
	return edited.Source, nil
}

// begin starts the history with the run's parameters.
func (r *journal) begin(events *history.Recorder) {
	r.events = events
	r.events.Redact(r.secrets.Hide)
	sc, o := r.scenario, r.options
	if o.Watch != nil {
		r.events.Watch(o.Watch)
	}
	record.Note(r.events, history.Event{F: history.Run, Value: record.Encode(record.Header{
		Schema: reports.Schema, Scenario: sc.Name, Backend: o.Backend.Name, Resource: o.Resource,
		TTL: o.TTL.Milliseconds(), Seed: o.Seed, Bound: boundOf(sc, o).Milliseconds(),
		Figures: sc.Measures(o.Backend.Name, o.Resource), Workload: sc.Workload != nil, Moves: len(sc.Moves) > 0, Messages: len(sc.Messages) > 0, Expects: len(sc.Expect) > 0,
		Scheduled: len(sc.Nemesis), Random: len(o.Faults) > 0 || o.Random, Outsiders: o.Outsiders,
	})})
	if o.TTL > r.asked {
		record.Remark(r.events, fmt.Sprintf("the shortest lease that %s grants is %v: it is used instead of %v", o.Backend.Name, o.TTL, r.asked))
	}
}

// boundOf returns how long a free lock without a lease may be refused; 0 means for ever. If the
// scenario does not say, there is a limit only for workloads that nothing disturbs.
func boundOf(sc *scenarios.Scenario, o Options) time.Duration {
	if sc.Bound.IsZero() && sc.Workload != nil && len(sc.Faults()) == 0 && !o.Outsiders {
		return o.TTL + time.Second
	}
	return sc.Bound.Of(o.TTL)
}

// ResourceOf returns the kind of resource of a run: the requested one, or the backend's
// default if asked is "".
func ResourceOf(b backends.Backend, asked string) string {
	return cmp.Or(asked, b.Resource, "unfenced")
}

const stampLayout = "20060102T150405.000"

// longestRunName leaves room for what makeRunDir adds to a name.
const longestRunName = safename.LongestFile - len(stampLayout+"-"+"-999")

// makeRunDir creates a new private folder for a run. Its parent is the folder out.
func makeRunDir(out, name string) (string, error) {
	if err := os.MkdirAll(out, 0o700); err != nil {
		return "", fmt.Errorf("make the folder for runs: %w (choose another with --out)", err)
	}
	stamp := time.Now().Format(stampLayout)
	for n := range 1000 {
		dir := filepath.Join(out, fmt.Sprintf("%s-%s", stamp, name))
		if n > 0 {
			dir += fmt.Sprintf("-%d", n)
		}
		err := os.Mkdir(dir, 0o700)
		if errors.Is(err, os.ErrExist) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("make the run's folder: %w (choose another place with --out)", err)
		}
		return dir, nil
	}
	return "", fmt.Errorf("make the run's folder: %s already has a thousand folders for %s", out, stamp)
}

// writeJSON writes a file atomically: on a full disk, the old contents stay.
func writeJSON(path string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	next := path + ".new"
	if err = os.WriteFile(next, append(b, '\n'), 0o600); err == nil {
		err = os.Rename(next, path)
	}
	if err != nil {
		_ = os.Remove(next) // the file may not exist
		return fmt.Errorf("write: %w", err)
	}
	return nil
}
