// Package baseline reads, compares and writes files of known violations.
package baseline

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// BaselineSchema is the version of the baseline's file format.
const BaselineSchema = "lockcheck-baseline/v1"

// Baseline is a file of known violations.
type Baseline struct {
	Schema     string           `json:"schema"`
	Violations []KnownViolation `json:"violations"`
	Covers     []Scope          `json:"covers,omitempty" jsonschema:"what was tested of each application with --tests or --browse"`
}

// KnownViolation is a property that a scenario is known to violate on a backend
// with a resource.
type KnownViolation struct {
	Scenario string        `json:"scenario" jsonschema:"name of the scenario"`
	Backend  string        `json:"backend" jsonschema:"as --backend names it"`
	Resource string        `json:"resource" jsonschema:"as --resource names it"`
	Variant  string        `json:"variant,omitempty" jsonschema:"the only variant of the lock for which the violation is accepted; the usual options and all variants if left out"`
	Property string        `json:"property" jsonschema:"name of the violated property"`
	Cause    string        `json:"cause,omitempty" jsonschema:"cause of the violation, for generated stories; any cause if left out"`
	Call     string        `json:"call,omitempty" jsonschema:"deciding call of the violation, for the stories of a lock, such as release: delete; any call if left out"`
	Harm     *checker.Harm `json:"harm,omitempty" jsonschema:"for a program that is judged by its data: the one finding that the entry accepts"`
	Note     string        `json:"note,omitempty" jsonschema:"why the violation is accepted; kept when the file is written again"`
}

// For returns the entries that apply to a variant of a lock, or to its usual options if variant is "".
// It returns nil for a nil baseline.
func (k *Baseline) For(variant string) *Baseline {
	if k == nil {
		return nil
	}
	part := *k
	part.Violations = slices.DeleteFunc(slices.Clone(k.Violations), func(v KnownViolation) bool { return !v.appliesTo(variant) })
	return &part
}

func (v KnownViolation) appliesTo(variant string) bool {
	return v.Variant == "" || v.Variant == variant
}

// Known returns the violations that are known of a case, as in reports.Run.Known. It returns none
// for a nil baseline.
func (k *Baseline) Known(scenario, backend, resource string) (names []string) {
	if k == nil {
		return nil
	}
	for _, v := range k.Violations {
		inherited := scenario == record.Stories && v.Backend == backend && replacedByStories(v.Scenario)
		if v.Harm == nil && (inherited || v.isOf(scenario, backend, resource)) && !slices.Contains(names, v.identity()) {
			for _, v.Cause = range v.causes() {
				names = append(names, v.identity())
			}
		}
	}
	return names
}

// Accepted returns the findings that are known of a program, as in reports.Run.Accepted. The baseline may be nil.
func (k *Baseline) Accepted(scenario, backend, resource string) (all []checker.Harm) {
	for _, v := range cmp.Or(k, &Baseline{}).Violations {
		if v.Harm != nil && v.isOf(scenario, backend, resource) {
			all = append(all, *v.Harm)
		}
	}
	return all
}

// Has reports whether a baseline, which may be nil, knows any violation of a scenario or a program.
func (k *Baseline) Has(scenario string) bool {
	return k != nil && slices.ContainsFunc(k.Violations, func(v KnownViolation) bool { return v.Scenario == scenario })
}

// sameFlaws maps a cause in the test with evidence of work to the causes of that flaw in the test by data.
// Stored baselines of jobs and workers have the former. It also maps a stuck lock to its narrower causes.
var sameFlaws = map[string][]string{
	"under overtake": {"without faults", "under delay", checker.OutlivedLease},
	"under cut":      {checker.OutlivedLease},
	"under freeze":   {checker.OutlivedLease},
	"under reset":    {"under lost answer"},

	checker.NeverFreed: {checker.FreedLate, checker.NotRecovered},
	checker.StillTaken: {checker.FreedLate, checker.NotRecovered},
}

// causes returns the causes that the entry accepts.
func (v KnownViolation) causes() []string {
	if v.Property == checker.Mutex {
		return []string{v.Cause}
	}
	return append([]string{v.Cause}, sameFlaws[v.Cause]...)
}

// replacedByStories reports whether a scenario belongs to a built-in suite that generates stories.
// The stories would find its violations again.
func replacedByStories(scenario string) bool {
	return slices.ContainsFunc(builtInSuites(), func(s *scenarios.Suite) bool {
		return s.Generate && slices.Contains(s.Scenarios, scenarios.CurrentName(scenario))
	})
}

var builtInSuites = sync.OnceValue(func() []*scenarios.Suite {
	all, _ := scenarios.ListSuites() // tests check the built-in files
	return all
})

// identity names the violation. Without a harm, that is its name in reports.Run.Known.
func (v KnownViolation) identity() string {
	if v.Harm != nil {
		return v.Harm.String() + ", " + v.Harm.Cause
	} else if v.Cause == "" {
		return v.Property
	}
	return (&checker.Property{Name: v.Property, Cause: v.Cause, Call: v.Call}).Signature()
}

// isOf reports whether the violation belongs to a case. A former name of a scenario matches
// both the built-in scenario and a user's copy that still has this name.
func (v KnownViolation) isOf(scenario, backend, resource string) bool {
	return v.Backend == backend && v.Resource == resource && (v.Scenario == scenario || scenarios.CurrentName(v.Scenario) == scenario)
}

// matches reports whether the entry stands for a violation that has occurred, or for a part of its data.
func (v KnownViolation) matches(w KnownViolation) bool {
	switch {
	case !v.isOf(w.Scenario, w.Backend, w.Resource) || !v.appliesTo(w.Variant) || v.Property != w.Property:
		return false
	case v.Harm == nil:
		sameCause := v.Cause == "" || slices.Contains(v.causes(), w.Cause)
		return sameCause && (v.Call == "" || v.Call == w.Call)
	case w.Harm == nil:
		return false
	}
	shared := *w.Harm
	shared.Data = slices.DeleteFunc(slices.Clone(shared.Data), func(name string) bool { return !slices.Contains(v.Harm.Data, name) })
	return (len(shared.Data) > 0 || len(w.Harm.Data) == 0) && shared.CoveredBy(*v.Harm)
}

// seen counts the outcomes of a known violation in runs.
type seen struct {
	violated, held, undecided int  // numbers of runs
	wide                      bool // the entry has accepted a finding without naming its harm
	anyCall                   bool // the entry has accepted a finding without naming its deciding call
	inVariants                bool // the entry names no variant, and variants have shown the violation
}

// in returns what runs have shown of an entry. Only runs with the entry's own options can show that it has vanished.
func (v KnownViolation) in(runs []*reports.Run) seen {
	var own, others []*reports.Run
	for _, r := range runs {
		if r.Variant == v.Variant {
			own = append(own, r)
		} else if v.appliesTo(r.Variant) {
			others = append(others, r)
		}
	}
	s := v.count(own)
	s.inVariants = v.count(others).violated > 0
	if slices.ContainsFunc(own, hasPartOfPlan) { // the entry may stand for further calls in the rest of the plan
		s.anyCall = false
	}
	return s
}

// hasPartOfPlan reports whether a run is the total of a shard or of a short search.
func hasPartOfPlan(r *reports.Run) bool {
	return r.Coverage != nil && (r.Coverage.Shard != "" || r.Coverage.Short)
}

func (v KnownViolation) count(runs []*reports.Run) (s seen) {
	for _, r := range runs {
		if !v.isOf(r.Scenario, r.Backend, r.Resource) {
			continue
		}
		violated, held := r.Verdict(v.Property) == checker.Violated, r.Verdict(v.Property) == checker.Held
		if generated(r) {
			accepted := slices.DeleteFunc(violationsOf(r), func(w KnownViolation) bool { return !v.matches(w) })
			violated = len(accepted) > 0
			s.anyCall = s.anyCall || slices.ContainsFunc(accepted, func(w KnownViolation) bool { return w.Call != v.Call })
			if v.Harm == nil && r.Coverage != nil && r.Coverage.Harms != nil { // a finding has only the first of its causes
				violated = slices.ContainsFunc(causesIn(r), v.matches)
				s.wide = s.wide || violated
			}
			held = r.Coverage != nil && r.Coverage.Covered == r.Coverage.Planned && !hasPartOfPlan(r) // one story shows little
			held = held && (v.Harm == nil || !slices.ContainsFunc(v.Harm.Requests, func(name string) bool { return !slices.Contains(r.Coverage.Requests, name) }))
		}
		switch {
		case violated:
			s.violated++
		case held && r.Status.Conclusive():
			s.held++
		default:
			s.undecided++
		}
	}
	return s
}

// generated reports whether a run is that of a generated story, or stands for many.
func generated(r *reports.Run) bool { return r.Scenario == record.Stories || r.OfProgram() }

// violationsOf returns the violations of a run that count. Those of stories have their harm, or their cause and
// their deciding call, which are the same under every seed.
func violationsOf(r *reports.Run) (all []KnownViolation) {
	switch {
	case r.Coverage != nil && r.Coverage.Harms == nil:
		return causesIn(r)
	case r.Coverage != nil:
		for _, h := range r.Coverage.Harms {
			all = append(all, entryOf(r, checker.Property{Name: h.Property(), Cause: h.Cause, Harm: &h}))
		}
	case !generated(r):
		for _, property := range r.Violated() {
			all = append(all, entryOf(r, checker.Property{Name: property}))
		}
	default:
		for _, p := range verdict.Flaws(r) {
			all = append(all, entryOf(r, *p))
		}
	}
	return all
}

// causesIn returns the violations in the coverage of a run, by their causes.
func causesIn(r *reports.Run) (all []KnownViolation) {
	for _, signature := range r.Coverage.Violations {
		all = append(all, entryOf(r, checker.ParseSignature(signature)))
	}
	return all
}

func entryOf(r *reports.Run, p checker.Property) KnownViolation {
	return KnownViolation{Scenario: r.Scenario, Backend: r.Backend, Resource: r.Resource, Variant: r.Variant, Property: p.Name, Cause: p.Cause, Call: p.Call, Harm: p.Harm}
}

// vanished reports whether the property held in at least one run and was violated in none.
func (s seen) vanished() bool { return s.violated == 0 && s.held > 0 }

// onlyInVariants reports whether the finding has vanished with the usual options, but a variant still has it.
func (s seen) onlyInVariants() bool { return s.inVariants && s.vanished() }

func (v KnownViolation) String() string {
	lock := v.Backend + ", " + v.Resource
	if v.Variant != "" {
		lock += ", variant " + v.Variant
	}
	return fmt.Sprintf("%s on %s: %s", v.Scenario, lock, reports.Printable(v.identity()))
}

// Compare lists the known violations that vanished or stayed undecided, and counts those
// that occurred again. It skips violations that no run tested.
func (k *Baseline) Compare(runs []*reports.Run) (lines []string) {
	again := 0
	for _, v := range k.Violations {
		switch s := v.in(runs); {
		case s.wide:
			again++
			lines = append(lines, fmt.Sprintf("warning: the baseline's entry %q is wide: it accepts any such harm, in all requests and data. Add --write-baseline to replace it by one entry for each finding", v.identity()))
		case s.anyCall:
			again++
			lines = append(lines, fmt.Sprintf("warning: the baseline's entry %q names no call, so it also accepts a new finding with the same cause. Add --write-baseline to replace it by one entry for each finding", v.identity()))
		case s.onlyInVariants():
			again++
			lines = append(lines, fmt.Sprintf("warning: the baseline's entry %q names no variant, but only variants still have that finding. Add --write-baseline to replace it by one entry for each of them", v.identity()))
		case s.violated > 0, s.inVariants:
			again++
		case s.vanished():
			lines = append(lines, fmt.Sprintf("vanished: %s is in the baseline, but was not violated in %s: remove it from the baseline", v, reports.Counted(s.held, "run")))
		case s.undecided > 0:
			lines = append(lines, fmt.Sprintf("undecided: %s is in the baseline, but no run shows whether it is still violated", v))
		}
	}
	if again > 0 {
		lines = append(lines, reports.Counted(again, "known violation")+" occurred again")
	}
	return lines
}

// covers reports whether the baseline needs no new entry for a violation that has occurred.
func (k *Baseline) covers(v KnownViolation) bool {
	if v.Harm != nil {
		return v.Harm.CoveredBy(k.Accepted(v.Scenario, v.Backend, v.Resource)...)
	}
	return slices.ContainsFunc(k.Violations, func(entry KnownViolation) bool { return entry.matches(v) })
}

// After returns an updated baseline: it adds the violations of the runs, and drops those that vanished.
// The findings that a wide entry has accepted take its place and its note. A nil baseline is empty.
func (k *Baseline) After(runs []*reports.Run) *Baseline {
	next := &Baseline{Schema: BaselineSchema, Violations: []KnownViolation{}}
	next.Covers = slices.Clone(cmp.Or(k, next).Covers)
	var wide []KnownViolation
	for _, v := range cmp.Or(k, next).Violations {
		if s := v.in(runs); s.wide || s.anyCall || s.onlyInVariants() {
			wide = append(wide, v)
		} else if !s.vanished() {
			next.Violations = append(next.Violations, v)
		}
	}
	for _, r := range runs {
		for _, v := range violationsOf(r) {
			hasNote := func(entry KnownViolation) bool { return entry.matches(v) && entry.Note != "" }
			if i := slices.IndexFunc(wide, hasNote); i >= 0 {
				v.Note = wide[i].Note
			}
			if v.Harm != nil { // the harm has the cause
				v.Cause = ""
			}
			if !next.covers(v) {
				next.Violations = append(next.Violations, v)
			}
		}
	}
	slices.SortStableFunc(next.Violations, func(a, b KnownViolation) int {
		return cmp.Or(cmp.Compare(a.Scenario, b.Scenario), cmp.Compare(a.Backend, b.Backend), cmp.Compare(a.Resource, b.Resource),
			cmp.Compare(a.Variant, b.Variant), cmp.Compare(a.identity(), b.identity()))
	})
	return next
}

// Write writes the file atomically.
func (k *Baseline) Write(path string) error {
	b, err := json.MarshalIndent(k, "", "  ")
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".new-*")
	if err != nil {
		return fmt.Errorf("--write-baseline: %w", err)
	}
	_, err = f.Write(append(b, '\n'))
	err = errors.Join(err, f.Chmod(0o644), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("--write-baseline: %w", err), os.Remove(f.Name()))
	}
	return nil
}
