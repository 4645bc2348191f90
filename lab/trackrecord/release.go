package trackrecord

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// Release is a published release that runs in place of a report's mutant. Nothing is expected of it.
type Release struct {
	Lock library.Lock
	Note string // what a reader needs to know to understand the result
}

// catalogued returns a release of the catalogue, given as NAME@VERSION. It panics if there is none.
func catalogued(name, note string) *Release {
	l, err := library.Find(name)
	if err != nil {
		panic(err)
	}
	return &Release{l, note}
}

// fromPyPI returns a release that is too old for the catalogue, with an adapter from clients/libraries/track-record.
func fromPyPI(name, version, adapter, note string, with ...string) *Release {
	l := library.Lock{
		Name: name, Ecosystem: library.PyPI, Package: name, Version: version, With: with,
		Adapter: []string{"libraries/track-record/" + adapter},
	}
	return &Release{l, note}
}

// ReleaseOutcome is what a release did in the scenario of its report.
type ReleaseOutcome struct {
	Library  string            `json:"library"` // as NAME@VERSION
	Note     string            `json:"note"`
	Versions map[string]string `json:"versions"`
	Date     string            `json:"date"`
	Runs     int               `json:"runs"`
	Shown    int               `json:"shown"`  // runs that violated the property that the scenario is about
	Passed   int               `json:"passed"` // the remaining runs were inconclusive, or violated something else
}

// RunRelease installs and runs the real release that a report names. The report must name one.
// Installations are announced on progress.
func RunRelease(ctx context.Context, r Report, o Options, progress io.Writer) (*ReleaseOutcome, error) {
	sc, err := r.Subject.load(r)
	if err != nil {
		return nil, err
	}
	b, err := backends.Find(r.Subject.Backend)
	if err != nil {
		return nil, err
	}
	command, err := r.Release.Lock.Install(ctx, progress)
	if err != nil {
		return nil, err
	}
	out := &ReleaseOutcome{Library: r.Release.Lock.String(), Note: r.Release.Note, Date: time.Now().Format(time.DateOnly)}
	spec := run.Spec{Backend: b, Resource: r.Subject.resource(sc), Client: command, Seed: 1}
	test := explore.Test{
		Cases: []explore.Case{{Scenario: sc, Spec: spec}}, Repeats: o.Runs, Parallel: 1, Cache: o.Cache, Out: o.Out, Expect: explore.AsExpected{},
	}
	var failed error
	test.OnRun = func(trial *explore.Trial) { failed = cmp.Or(failed, out.add(trial.Run, sc.Violates)) }
	_, err = test.Run(ctx, scenario.Test)
	return out, cmp.Or(ctx.Err(), err, failed)
}

// add counts a run. It returns an error if the run could not be made.
func (o *ReleaseOutcome) add(r *reports.Run, property string) error {
	o.Runs++
	o.Versions = r.Versions
	p := r.Properties[property]
	switch {
	case r.Status == reports.Error:
		return fmt.Errorf("%s: %q", o.Library, r.Reasons)
	case p != nil && p.Verdict == checker.Violated:
		o.Shown++
	case r.Status == reports.Pass:
		o.Passed++
	}
	return nil
}

// Words says how often the release showed the flaw.
func (o *ReleaseOutcome) Words() string {
	words := fmt.Sprintf("shows the flaw in %d of %d runs", o.Shown, o.Runs)
	if o.Shown == 0 {
		words = fmt.Sprintf("**does not show the flaw** in %d runs", o.Runs)
	}
	if others := o.Runs - o.Shown - o.Passed; others > 0 {
		words += fmt.Sprintf("; %d inconclusive or with another violation", others)
	}
	return words
}
