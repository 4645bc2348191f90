package explore

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// Total adds up the trials of a search. The search counts them, and the kind adds what they have covered.
type Total struct {
	reports.Coverage
	Spec     run.Spec // of the subject
	Legend   Legend
	Reasons  []string // why the trials that passed prove too little
	Skipped  []string // what the subject does not allow to test
	Limits   []reports.Limit
	Accepted []checker.Harm // the findings that occurred, and that the user accepts
	Violated []string       // the properties that any trial has violated, whatever became of that trial

	began      time.Time
	took       time.Duration
	failedAs   map[reports.Status]int // splits Failed by the status of the run
	flawed     map[string]int         // the number of trials behind each of Violations
	firstDoubt string                 // why the first trial without a verdict had none
	like       *reports.Run           // the first run, for the settings that all share

	// Of the trials that passed.
	operations, grants, faults, grantsUnderFault int
	properties                                   map[string]*checker.Property
	known, excused                               []string
	harmless                                     []checker.Finding
}

// Legend has the words for the grid of a coverage.
type Legend struct {
	Title string
	Row   string // what a row stands for
	Plain string // the heading of the column without a further fault
	Cell  string // what a cell says
	Rows  []Term // the order of the rows, and their hints; nil means by name
}

// Term is a name with its meaning.
type Term struct{ Name, Meaning string }

func newTotal() *Total {
	return &Total{began: time.Now(), failedAs: map[reports.Status]int{}, flawed: map[string]int{}, properties: map[string]*checker.Property{}}
}

func settingsOf(r *reports.Run) *reports.Run {
	return &reports.Run{
		Schema: r.Schema, Scenario: r.Scenario, Backend: r.Backend, Resource: r.Resource, Variant: r.Variant, Runtime: r.Runtime,
		TTL: r.TTL, Seed: r.Seed, Repeat: r.Repeat, Gate: r.Gate, Versions: maps.Clone(r.Versions),
	}
}

func (t *Total) add(trial *Trial) {
	r := trial.Run
	if t.Stories++; t.like == nil {
		t.like = settingsOf(r)
	}
	for name, p := range r.Properties {
		if p.Verdict == checker.Violated {
			t.Violated = withName(t.Violated, name)
		}
	}
	switch trial.Fate {
	case Unproved:
		t.Unproved++
		t.firstDoubt = cmp.Or(t.firstDoubt, cmp.Or(r.Reasons...))
		return
	case Unconfirmed:
		t.Unconfirmed++
		t.Doubt = cmp.Or(t.Doubt, r.Primary().Why)
		return
	case Failed:
		t.Failed++
		t.failedAs[r.Status]++
	default:
		t.addPassed(r)
	}
	for _, p := range verdict.Flaws(r) {
		t.Violations = withName(t.Violations, p.Signature())
		t.flawed[p.Signature()]++
		if p.Harm != nil && !p.Harm.CoveredBy(t.Harms...) {
			t.Harms = append(t.Harms, *p.Harm)
		}
		if p.Harm != nil && slices.Contains(r.Known, p.Name) && !p.Harm.CoveredBy(t.Accepted...) {
			t.Accepted = append(t.Accepted, *p.Harm)
		}
	}
}

// retract corrects the count of a trial that was added as failed, and has another fate now. A baseline must not
// get the flaws that only this trial has shown.
func (t *Total) retract(trial *Trial) {
	t.Failed--
	t.failedAs[trial.Run.Status]--
	for _, p := range verdict.Flaws(trial.Run) {
		t.flawed[p.Signature()]--
	}
	t.Violations = slices.DeleteFunc(t.Violations, func(signature string) bool { return t.flawed[signature] == 0 })
	switch trial.Fate {
	case Unproved:
		t.Unproved++
	case Unconfirmed:
		t.Unconfirmed++
		t.Doubt = cmp.Or(t.Doubt, trial.Run.Primary().Why)
	}
}

func (t *Total) addPassed(r *reports.Run) {
	t.operations, t.grants = t.operations+r.Operations, t.grants+r.Grants
	t.faults, t.grantsUnderFault = t.faults+r.Faults, t.grantsUnderFault+r.GrantsUnderFault
	t.Limits = reports.WithLimits(t.Limits, r.Limits...)
	ranks := []checker.Verdict{checker.NotApplicable, checker.Held, checker.Violated}
	for name, p := range r.Properties {
		if rank, was := slices.Index(ranks, p.Verdict), t.properties[name]; rank >= 0 && (was == nil || rank > slices.Index(ranks, was.Verdict)) {
			t.properties[name] = &checker.Property{Name: name, Convention: p.Convention, Verdict: p.Verdict, Why: p.Why, Cause: p.Cause, Call: p.Call}
		}
		switch {
		case p.Verdict != checker.Violated:
		case r.Counts(name):
			t.known = withName(t.known, name)
		default:
			t.excused = withName(t.excused, name)
		}
	}
	if i := slices.IndexFunc(r.Findings, func(f checker.Finding) bool { return f.Code == checker.LateRelease }); i >= 0 && t.harmless == nil {
		t.harmless = []checker.Finding{{Code: checker.LateRelease, Why: r.Findings[i].Why}}
	}
}

func withName(names []string, name string) []string {
	if at, found := slices.BinarySearch(names, name); !found {
		return slices.Insert(names, at, name)
	}
	return names
}

// end completes the total. No kind can make a pass of a search in which nothing has passed.
func (t *Total) end(conclude func(*Total)) {
	if t.took = time.Since(t.began); t.Passed() == 0 && t.Reasons == nil {
		t.Reasons = []string{"no story proved anything"}
		if t.firstDoubt != "" {
			t.Reasons[0] += ": " + t.firstDoubt
		}
	}
	conclude(t)
	t.Shard = t.Spec.Shard.String()
	t.Short = t.Spec.Short
}

// Held returns the properties that held in a trial that passed, and were violated in none of them.
func (t *Total) Held() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.properties)), func(name string) bool { return t.properties[name].Verdict != checker.Held })
}

// Status returns whether the trials that passed prove enough: it is pass or inconclusive.
func (t *Total) Status() reports.Status {
	if len(t.Reasons) > 0 {
		return reports.Inconclusive
	}
	return reports.Pass
}

// Record returns the total in the format of a run, as JSON, JUnit and baselines have it. It has no folder.
func (t *Total) Record() *reports.Run {
	r := *t.like
	r.Summary, r.Status, r.Reasons, r.Skipped = "Generated stories", t.Status(), slices.Clone(t.Reasons), t.Skipped
	r.Coverage, r.Duration, r.Properties, r.Findings = &t.Coverage, t.took, maps.Clone(t.properties), t.harmless
	r.Operations, r.Grants, r.Faults, r.GrantsUnderFault = t.operations, t.grants, t.faults, t.grantsUnderFault
	r.Known, r.Excused = t.known, slices.DeleteFunc(slices.Clone(t.excused), func(name string) bool { return slices.Contains(t.known, name) })
	r.Limits = t.Limits
	return &r
}
