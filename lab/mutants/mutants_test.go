package mutants_test

import (
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/etcd"
	_ "github.com/lockcheck/lockcheck/backends/postgres"
	_ "github.com/lockcheck/lockcheck/backends/redis"
	_ "github.com/lockcheck/lockcheck/backends/redlock"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/lab/mutants"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

func suite(t *testing.T) []*scenarios.Scenario {
	t.Helper()
	all, err := scenarios.LoadAll(mutants.Suite)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Every kind of failure must have a mutant, and each mutant must name the
// property and the scenario that show it.
func TestEveryKindHasMutants(t *testing.T) {
	kinds := map[string]int{}
	names := map[string]bool{}
	var inSuite []string
	for _, sc := range suite(t) {
		inSuite = append(inSuite, sc.Name)
	}
	for _, m := range mutants.All() {
		kinds[m.Kind]++
		if names[m.Name] {
			t.Errorf("%s is there twice", m.Name)
		}
		names[m.Name] = true
		if twin, err := mutants.Find(m.Twin); err != nil || twin.Backend() != m.Backend() {
			t.Errorf("%s has no correct twin on its servers", m.Name)
		}
		if !slices.Contains(checker.PropertyNames(), m.Property) || !slices.Contains(inSuite, m.Scenario) || m.Flaw == "" {
			t.Errorf("%s does not say what shows it: %q in %q", m.Name, m.Property, m.Scenario)
		}
	}
	for _, k := range []string{"K1", "K2", "K3", "K4", "K5", "K6", "K7", "K8", "K9", "K10", "K11", "K12", "K13", "K14", "K15", "K16", "K17"} {
		if kinds[k] == 0 {
			t.Errorf("no mutant is of kind %s", k)
		}
	}
	if len(names) < 30 {
		t.Errorf("%d mutants, wanted 30 at least", len(names))
	}
}

// Mutants for a single report must name it, and its scenario must expect them.
func TestMutantsOfOneReport(t *testing.T) {
	for _, m := range mutants.Published() {
		if twin, err := mutants.Find(m.Twin); err != nil || twin.Backend() != m.Backend() {
			t.Errorf("%s has no correct twin on its servers", m.Name)
		}
		sc, err := scenarios.Load(m.Scenario)
		if err != nil {
			t.Error(err)
			continue
		}
		of := scenarios.Subject{Backend: m.Backend(), Traits: backends.TraitsOf(m.Backend()), Resource: slices.Concat(sc.Resources, []string{""})[0], Locks: []string{m.Name}}
		if len(m.Reports) != 1 || m.Flaw == "" || !slices.Contains(sc.Claims, m.Reports[0]) {
			t.Errorf("%s is not of one report: %v", m.Name, m.Reports)
		}
		if m.Property != "" && sc.Expected(of)[m.Property] != "violated" || m.Property == "" && len(sc.ExpectedFigures(of)) == 0 {
			t.Errorf("%s does not expect %s to break %q", sc.Name, m.Name, m.Property)
		}
	}
}

// Tests some mutants and their twins for real; `make mutants` runs all.
func TestMutantsAreCaughtAndTheirTwinsAreNot(t *testing.T) {
	serverstest.Gate(t)
	cache := servers.NewCache()
	t.Cleanup(func() { cache.Close() })
	for _, name := range []string{
		"release-without-owner-check", "release-get-then-delete", "loss-only-logged", "setnx-then-expire",
		"token-from-local-counter", "elapsed-time-not-counted", "renew-without-owner-check", "unlock-on-another-connection",
	} {
		m, err := mutants.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if r := try(t, m, cache); !r.OK {
				t.Errorf("%s: want a violation of %s: %s", m.Scenario, m.Property, r.Outcome())
			}
			twin, err := mutants.Find(m.Twin)
			if err != nil {
				t.Fatal(err)
			}
			twin.Scenario = m.Scenario
			if r := try(t, twin, cache); !r.OK {
				t.Errorf("%s with %s: %s %v", m.Scenario, twin.Name, r.Outcome(), r.Problems)
			}
		})
	}
}

func TestTheCorrectSessionLockEndsWithItsConnection(t *testing.T) {
	twin, err := mutants.Find("correct-postgres")
	if err != nil {
		t.Fatal(err)
	}
	twin.Scenario = "testdata/reset-renewal.yaml"
	if r := try(t, twin, nil); !r.OK {
		t.Errorf("%s %v", r.Outcome(), r.Problems)
	}
}

// tries limits how often a scenario runs while it stays inconclusive, as it may on a busy machine.
const tries = 5

// try returns the result of the first conclusive run of the client's scenario.
func try(t *testing.T, m mutants.Mutant, cache *servers.Cache) *mutants.Result {
	t.Helper()
	b, err := backends.Find(m.Backend())
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range b.Servers(backends.Options{}) {
		if _, err := servers.Find(t.Context(), s.Software, ""); err != nil {
			t.Skipf("%s is not installed here: %v", s.Software, err)
		}
	}
	for n := 1; ; n++ {
		trials, err := mutants.Plan([]mutants.Mutant{m}, "", 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		var r *mutants.Result
		var status reports.Status
		p := trials.Batch(t.TempDir())
		p.Cache = cache
		if _, err := p.Run(t.Context(), func(_ explore.Case, one *reports.Run, _ explore.Judgement) { r, status = trials.Add(one), one.Status }); err != nil {
			t.Fatal(err)
		}
		if status != reports.Inconclusive || n == tries {
			return r
		}
	}
}
