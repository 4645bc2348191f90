package baseline

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	_ "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/reports"
)

// ran returns a run on memory that violates the given properties.
func ran(scenario string, status reports.Status, violated ...string) *reports.Run {
	r := &reports.Run{Scenario: scenario, Backend: "memory", Resource: "fenced", Status: status, Properties: map[string]*checker.Property{}}
	for _, name := range []string{checker.Mutex, checker.Lease} {
		p := &checker.Property{Name: name, Verdict: checker.Held}
		if slices.Contains(violated, name) {
			p.Verdict = checker.Violated
		}
		r.Properties[name] = p
	}
	return r
}

func pass(scenario string) *reports.Run         { return ran(scenario, reports.Pass) }
func inconclusive(scenario string) *reports.Run { return ran(scenario, reports.Inconclusive) }
func violation(scenario string) *reports.Run {
	return ran(scenario, reports.Violation, checker.Mutex)
}

func knows(property string) *Baseline {
	return &Baseline{Schema: BaselineSchema, Violations: []KnownViolation{{
		Scenario: "a", Backend: "memory", Resource: "fenced", Property: property, Note: "we live with it",
	}}}
}

func TestABaselineTellsWhatBecameOfWhatIsKnown(t *testing.T) {
	k := knows(checker.Mutex)
	for _, c := range []struct {
		what  string
		runs  []*reports.Run
		lines string
		after int // violations in the new baseline
	}{
		{"it came again", []*reports.Run{pass("a"), ran("a", reports.Pass, checker.Mutex)}, "1 known violation occurred again", 1},
		{"it did not", []*reports.Run{pass("a"), pass("a")}, "vanished: a on memory, fenced: mutex is in the baseline, but was not violated in 2 runs: remove it from the baseline", 0},
		{"it was not decided", []*reports.Run{inconclusive("a")}, "undecided: a on memory, fenced: mutex is in the baseline, but no run shows whether it is still violated", 1},
		{"it was not run", []*reports.Run{pass("b")}, "", 1},
		{"another came", []*reports.Run{ran("a", reports.Violation, checker.Mutex, checker.Lease), violation("b")}, "1 known violation occurred again", 3},
	} {
		if got := strings.Join(k.Compare(c.runs), "\n"); got != c.lines {
			t.Errorf("%s: told as %q, want %q", c.what, got, c.lines)
		}
		next := k.After(c.runs)
		if len(next.Violations) != c.after {
			t.Errorf("%s: %d violations are known then, want %d: %v", c.what, len(next.Violations), c.after, next.Violations)
		}
		if c.after > 0 && next.Violations[len(next.Violations)-1].Scenario == "a" && next.Violations[len(next.Violations)-1].Note == "" && len(next.Violations) == 1 {
			t.Errorf("%s: the note is lost", c.what)
		}
	}
	gated := violation("b")
	gated.Gate = []string{checker.Lease}
	if got := k.After([]*reports.Run{gated}); len(got.Violations) != 1 {
		t.Errorf("what is not gated becomes known: %v", got.Violations)
	}
	excused := violation("b")
	excused.Excused = []string{checker.Mutex}
	if got := (*Baseline)(nil).After([]*reports.Run{excused}); len(got.Violations) != 0 {
		t.Errorf("what is excused becomes known: %v", got.Violations)
	}
}

func TestABaselineIsReadAsItWasWritten(t *testing.T) {
	path := filepath.Join(t.TempDir(), "known.json")
	if err := knows(checker.Mutex).Write(path); err != nil {
		t.Fatal(err)
	}
	got, err := ReadBaseline(path)
	if err != nil || !slices.Equal(got.Violations, knows(checker.Mutex).Violations) {
		t.Errorf("read %v, %v", got, err)
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "*.new-*")); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestAFileThatIsNoBaselineIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		``:                                     "file is empty",
		`{}`:                                   `the schema is ""`,
		`[]`:                                   "the file must be an object in braces, not a JSON array",
		`{"schema":"lockcheck-baseline/v2"}`:   `the schema is "lockcheck-baseline/v2": this version reads "lockcheck-baseline/v1"`,
		`{"schema":"lockcheck-baseline/v1"}{}`: "unexpected data after the JSON object",
		`{"schema":"lockcheck-baseline/v1","known":[]}`:                                                                                  `unknown field "known"`,
		`{"schema":"lockcheck-baseline/v1","violations":[{"scenario":"a","backend":"b","property":"mutex"}]}`:                            "violation 1: scenario, backend and resource",
		`{"schema":"lockcheck-baseline/v1","violations":[{"scenario":"a","backend":"b","resource":"c","property":"luck"}]}`:              `violation 1: unknown property "luck": there are mutex`,
		`{"schema":"lockcheck-baseline/v1","violations":[{"scenario":"a","backend":"b","resource":"c","property":"mutex","extra":"x"}]}`: `unknown field "extra"`,
	} {
		path := filepath.Join(t.TempDir(), "known.json")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := ReadBaseline(path)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot  %v\nwant %s", text, err, want)
		}
	}
}

func TestABaselineThatAPersonSaved(t *testing.T) {
	const text = `{
	"schema": "lockcheck-baseline/v1",
	"violations": [
		{"scenario": "a", "backend": "redis", "resource": "fenced", "property": "mutex", "note": "Zoë"},
		{"scenario": "a", "backend": "Mine", "resource": "fenced", "property": "lease"}
	]
}`
	want := []KnownViolation{
		{Scenario: "a", Backend: "redis", Resource: "fenced", Property: "mutex", Note: "Zoë"},
		{Scenario: "a", Backend: "Mine", Resource: "fenced", Property: "lease"},
	}
	for _, file := range []string{"\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), strings.NewReplacer("redis", " REDIS", "fenced", "ｆｅｎｃｅｄ.").Replace(text)} {
		if k, err := parseBaseline([]byte(file)); err != nil || !slices.Equal(k.Violations, want) {
			t.Errorf("%q: %v, %v", file, k, err)
		}
	}
	path := filepath.Join(t.TempDir(), "known.json")
	for file, want := range map[string]string{
		strings.Replace(text, "lease", "leese", 1):       ":5: not a baseline written by --write-baseline: violation 2: unknown property",
		strings.Replace(text, `"a"`, "\"Z\xfcrich\"", 1): ":4: not a baseline written by --write-baseline: violation 1: the name of the scenario is not UTF-8",
		text + strings.Repeat(" ", document.MaxSize):     ": not a baseline written by --write-baseline: file is larger than",
	} {
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadBaseline(path); err == nil || !strings.Contains(err.Error(), path+want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// FuzzBaseline checks that any file is either read or rejected.
func FuzzBaseline(f *testing.F) {
	f.Add(`{"schema":"lockcheck-baseline/v1","violations":[{"scenario":"a","backend":"b","resource":"c","property":"mutex"}]}`)
	f.Add(`{"schema":"lockcheck-baseline/v1","violations":null}`)
	f.Add("\xff\xfe{\x00}\x00")
	f.Add("\ufeff{\"violations\": [{\"backend\": \"Redis \"},\r\n]}")
	f.Fuzz(func(t *testing.T, text string) {
		path := filepath.Join(t.TempDir(), "known.json")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		k, err := ReadBaseline(path)
		if err == nil {
			k.Compare([]*reports.Run{violation("a")})
		}
	})
}

func TestABaselineWithAFormerName(t *testing.T) {
	k := &Baseline{Violations: []KnownViolation{{Scenario: "r7-clock", Backend: "redis", Resource: "fenced", Property: checker.Lease}}}
	for scenario, want := range map[string]int{"redis-clock-jumps": 1, "r7-clock": 1, "gc-pause": 0} {
		if got := k.Known(scenario, "redis", "fenced"); len(got) != want {
			t.Errorf("%s: known are %v", scenario, got)
		}
	}
}

func TestABaselineOfStoriesKeepsEachCauseUntilAWholePlanLacksIt(t *testing.T) {
	summary := func(covered int, violations ...string) []*reports.Run {
		return []*reports.Run{{
			Scenario: "stories", Backend: "redis", Resource: "fenced", Status: reports.Pass,
			Coverage: &reports.Coverage{Planned: 10, Covered: covered, Violations: violations},
		}}
	}
	both := []string{"liveness: endless errors", "liveness: never freed"}
	withNarrower := slices.Concat(both, []string{"liveness: freed late", "liveness: not recovered"})
	k := (*Baseline)(nil).After(summary(10, both...))
	for covered, want := range map[int][]string{9: withNarrower, 10: both[:1]} {
		if got := k.After(summary(covered, both[0])).Known("stories", "redis", "fenced"); !slices.Equal(got, want) {
			t.Errorf("after %d of 10 pairs, the baseline has %q", covered, got)
		}
	}
}

func TestAStoredCauseOfAJobCoversOnlyTheSameFlaw(t *testing.T) {
	stored := &Baseline{Violations: []KnownViolation{{Scenario: "knex", Backend: "postgres", Resource: "program", Property: "state", Cause: "under overtake"}}}
	known := stored.Known("knex", "postgres", "program")
	for violation, want := range map[string]bool{"state: under overtake": true, "state: without faults": true, "state: under kill": false, "liveness: without faults": false} {
		if slices.Contains(known, violation) != want {
			t.Errorf("%q: got %q, want known to be %v", violation, known, want)
		}
	}
}
