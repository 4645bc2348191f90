// Package trackrecord reproduces public reports of locks that failed. Each is a scenario
// that runs with the affected software, or with a client that has the same flaw, and
// with a control. The results are in docs/track-record.md. All but the descriptions of the
// reports comes from runs.
package trackrecord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Report is a public report and how to reproduce it.
type Report struct {
	Public   string // name of the report, such as "go-redsync/redsync#126"
	URL      string
	Kind     string // kind of failure, such as "K11", see [mutants.Mutant]
	Wrong    string // short description of the failure
	Scenario string
	Subject  Trial // fails as the report says
	Control  Trial // does not fail
	// Release is the software of the report, if Subject is a mutant and lockcheck can install that software. Otherwise it is nil.
	Release *Release
}

// Trial is one lock in one scenario. Zero fields mean the defaults of a run.
type Trial struct {
	What     string // description: a library and how it is used, or a fix
	Scenario string // "" means the report's
	Backend  string
	Resource string
	// Client is the client program: "mutant NAME", or the path of a program in
	// clients/ with its arguments. Nil means the backend's own client.
	Client []string
	// Lock is the lock name that an adapter reports; a mutant reports its own name.
	Lock string
	Bin  map[string]string // server binaries by software
}

// lock returns the name that the scenario's expectations use for the lock.
func (t Trial) lock() string {
	switch {
	case len(t.Client) == 0:
		return t.Backend
	case t.Client[0] == "mutant":
		return t.Client[1]
	}
	return t.Lock
}

// Result is the result of one report.
type Result struct {
	Report   string  `json:"report"`
	URL      string  `json:"url"`
	Kind     string  `json:"kind"`
	Wrong    string  `json:"wrong"`
	Scenario string  `json:"scenario"`
	Subject  Outcome `json:"subject"`
	Control  Outcome `json:"control"`
	Date     string  `json:"date"` // date of the runs, as 2006-01-02

	Release *ReleaseOutcome `json:"release,omitempty"`
}

// Outcome is the result of one trial.
type Outcome struct {
	What     string            `json:"what"`
	Scenario string            `json:"scenario"`
	Backend  string            `json:"backend"`
	Resource string            `json:"resource"`
	Client   string            `json:"client,omitempty"` // as for --client
	Versions map[string]string `json:"versions"`
	TTL      int64             `json:"ttl_ms"`
	Expected []string          `json:"expected"` // expected result of each run
	// Figures has the values that each run measured, by name of the figure and in its unit.
	// It only has figures for which the scenario expects a value.
	Figures     map[string][]float64 `json:"figures,omitempty"`
	Runs        int                  `json:"runs"`
	AsExpected  int                  `json:"as_expected"`      // runs with the expected result
	Differences []string             `json:"unlike,omitempty"` // how the other runs differed from the expected result
}

// Options say how to run reports.
type Options struct {
	Runs    int // per trial
	Clients Clients
	Cache   *servers.Cache
	Out     string // parent of the runs' folders
	// Progress is called after the nth run of a trial with the differences from what
	// was expected. It may be nil.
	Progress func(r Report, t Trial, n int, differences []string)
}

// Run reproduces a report. It returns an error only if the report could not be run. The
// result says whether the runs came out as expected. Run leaves the release to [RunRelease], so it installs nothing.
func Run(ctx context.Context, r Report, o Options) (Result, error) {
	res := Result{Report: r.Public, URL: r.URL, Kind: r.Kind, Wrong: r.Wrong, Scenario: r.Scenario, Date: time.Now().Format(time.DateOnly)}
	var err error
	if res.Subject, err = runTrial(ctx, r, r.Subject, o); err == nil {
		res.Control, err = runTrial(ctx, r, r.Control, o)
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", r.Scenario, err)
	}
	return res, err
}

func runTrial(ctx context.Context, r Report, t Trial, o Options) (Outcome, error) {
	sc, err := t.load(r)
	if err != nil {
		return Outcome{}, err
	}
	b, err := backends.Find(t.Backend)
	if err != nil {
		return Outcome{}, err
	}
	command, err := o.Clients.command(ctx, t)
	if err != nil {
		return Outcome{}, err
	}
	out := Outcome{What: t.What, Scenario: sc.Name, Backend: t.Backend, Resource: t.Resource, Client: t.client(), Runs: o.Runs}
	spec := run.Spec{Backend: b, Resource: t.resource(sc), Client: command, Bin: t.Bin, Seed: 1}
	test := explore.Test{
		Cases: []explore.Case{{Scenario: sc, Spec: spec}}, Repeats: o.Runs, Parallel: 1, Cache: o.Cache, Out: o.Out, Expect: explore.AsExpected{},
	}
	var wrong error
	test.OnRun = func(trial *explore.Trial) {
		one := trial.Run
		differences, err := out.add(t, sc, one)
		wrong = cmp.Or(wrong, err)
		if o.Progress != nil && err == nil && ctx.Err() == nil {
			o.Progress(r, t, one.Repeat, differences)
		}
	}
	_, err = test.Run(ctx, scenario.Test)
	return out, cmp.Or(ctx.Err(), err, wrong)
}

// add adds a run, and returns how it differs from the scenario's expectations. It returns
// an error if the client does not test the lock that the expectations describe.
func (o *Outcome) add(t Trial, sc *scenarios.Scenario, r *reports.Run) (differences []string, err error) {
	subject := verdict.SubjectOf(r)
	if len(subject.Locks) > 0 && !slices.Contains(subject.Locks, t.lock()) {
		return nil, fmt.Errorf("the client says that it tests %s, not %q", strings.Join(subject.Locks, ", "), t.lock())
	}
	o.Resource, o.Versions, o.TTL, o.Expected = r.Resource, r.Versions, r.TTL.Milliseconds(), Evidence(sc, subject)
	for name := range sc.ExpectedFigures(subject) {
		if f := r.Figure(name); f.Missing == "" {
			if o.Figures == nil {
				o.Figures = map[string][]float64{}
			}
			o.Figures[name] = append(o.Figures[name], f.Value)
		}
	}
	differences = verdict.Unexpected(sc, r)
	if len(differences) == 0 {
		o.AsExpected++
	} else {
		o.Differences = append(o.Differences, fmt.Sprintf("run %d: %s", r.Repeat, strings.Join(differences, ", ")))
	}
	return differences, nil
}

func (t Trial) load(r Report) (*scenarios.Scenario, error) {
	return scenarios.Load(cmp.Or(t.Scenario, r.Scenario))
}

// Subject returns the trial's scenario, and a description of the trial that selects the
// scenario's expectations. It contains versions only for the server binaries that the trial
// names.
func (t Trial) Subject(ctx context.Context, r Report) (*scenarios.Scenario, scenarios.Subject, error) {
	sc, err := t.load(r)
	if err != nil {
		return nil, scenarios.Subject{}, err
	}
	subject := scenarios.Subject{Backend: t.Backend, Traits: backends.TraitsOf(t.Backend), Resource: t.resource(sc), Locks: []string{t.lock()}}
	for software, path := range t.Bin {
		bin, err := servers.Find(ctx, software, path)
		if err != nil {
			return nil, subject, err
		}
		if subject.Versions == nil {
			subject.Versions = map[string]string{}
		}
		subject.Versions[software] = bin.Version
	}
	return sc, subject, nil
}

func (t Trial) resource(sc *scenarios.Scenario) string {
	if t.Resource == "" && len(sc.Resources) > 0 {
		return sc.Resources[0]
	}
	return t.Resource
}

// client returns the client program as users would write it.
func (t Trial) client() string {
	if len(t.Client) > 0 && t.Client[0] == "mutant" {
		return "lockcheck mutant " + t.Client[1]
	}
	return strings.Join(t.Client, " ")
}

// Evidence describes the expected result of each run.
func Evidence(sc *scenarios.Scenario, subject scenarios.Subject) []string {
	var all []string
	if sc.ExpectedStatus(subject) == string(reports.Pass) {
		all = append(all, "nothing violated")
	}
	verdicts := sc.Expected(subject)
	for _, verdict := range []string{"violated", "held", "not applicable"} {
		var names []string
		for _, property := range checker.PropertyNames() {
			if verdicts[property] == verdict {
				names = append(names, property)
			}
		}
		if len(names) > 0 {
			all = append(all, strings.Join(names, ", ")+" "+verdict)
		}
	}
	findings := sc.ExpectedFindings(subject)
	for _, code := range slices.Sorted(maps.Keys(findings)) {
		if findings[code] == scenarios.Found {
			all = append(all, "finding "+code)
		} else {
			all = append(all, "no finding "+code)
		}
	}
	figures := sc.ExpectedFigures(subject)
	for _, name := range slices.Sorted(maps.Keys(figures)) {
		all = append(all, name+" "+figures[name].String())
	}
	return all
}

// ErrUnknown means that no report has a scenario with that name.
var ErrUnknown = errors.New("no public report has this scenario")

// Choose returns the reports with the named scenarios, or all if names is empty.
func Choose(names []string) ([]Report, error) {
	if len(names) == 0 {
		return Reports(), nil
	}
	all := Reports()
	var chosen []Report
	for _, name := range names {
		i := slices.IndexFunc(all, func(r Report) bool { return r.Scenario == name })
		if i < 0 {
			return nil, fmt.Errorf("%s: %w", name, ErrUnknown)
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}
