package mutants_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/faults"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	_ "github.com/lockcheck/lockcheck/internal/virtual/redis"
	"github.com/lockcheck/lockcheck/lab/mutants"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Virtual time exposes each broken lock on Redis servers by the right property, and no single
// fault makes the correct ones look broken.
func TestSimulationsFindMutants(t *testing.T) {
	serverstest.Long(t)
	logging.Disable() // broken connections are the point
	onRedis := func(m mutants.Mutant) bool { return m.Backend() == "redis" || m.Backend() == "redlock" }
	turns, err := scenarios.Load("turns")
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[string]int{}
	for _, m := range mutants.All() {
		if !onRedis(m) {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			if kinds[m.Kind]++; kinds[m.Kind] > 1 { // lab/gate shows each flaw in real time
				serverstest.Gate(t)
			}
			sc, err := scenarios.Load(m.Scenario)
			if err != nil {
				t.Fatal(err)
			}
			if run.CheckVirtual(sc, spec(t, m, sc)) != nil {
				sc = turns
			}
			e, err := simulate(t, m, sc)
			if err != nil {
				t.Fatal(err)
			}
			want := m.Property
			if slices.Contains(e.Run.Excused, want) {
				want = checker.Lease // a fault may excuse two holders, but not two leases
			}
			if !slices.Contains(e.Run.Violated(), want) {
				t.Errorf("want a violation of %s: %s (%s)", want, e.Run.Headline(), e.Covered())
			}
			if e.Hits < 9 {
				t.Errorf("%d of %d runs showed the violation again", e.Hits, e.Runs)
			}
		})
	}
	for _, m := range mutants.Twins() {
		if !onRedis(m) {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			e, err := simulate(t, m, turns)
			if err != nil || e.Run.Status != reports.Pass || e.TriedSingles == 0 {
				t.Errorf("%v %s with %q (%s)", err, e.Run.Headline(), e.Run.AtMessage, e.Covered())
			}
		})
	}
}

// Of several faults, only those remain without which the violation would not return. The same
// seed finds the same faults, and the saved file contains them.
func TestSimulationsReduceFaults(t *testing.T) {
	serverstest.Long(t)
	logging.Disable()
	m, err := mutants.Find("release-without-owner-check")
	if err != nil {
		t.Fatal(err)
	}
	turns, err := scenarios.Load("turns")
	if err != nil {
		t.Fatal(err)
	}
	// No fault in this file breaks the lock.
	several, err := turns.Edit(scenarios.Edit{
		Fields: map[string]string{"nemesis": "- {fault: pause, on: holder, when: grant, for: 0.1 ttl}"},
		Messages: []scenarios.MessageFault{
			{Fault: "reset", Message: scenarios.Message{Client: "c1", Do: "acquire", To: "redis"}},
			{Fault: "reset", Message: scenarios.Message{Client: "c2", Do: "acquire", To: "redis"}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	var first []scenarios.MessageFault
	for range 2 {
		e, err := simulate(t, m, several)
		if err != nil || e.Run.Status != reports.Violation {
			t.Fatal(err, e.Run.Headline())
		}
		saved, err := scenarios.Load(filepath.Join(e.Run.Dir, run.SourceFile))
		if err != nil {
			t.Fatal(err)
		}
		if n := len(saved.Messages); n == 0 || n > len(several.Messages) || len(saved.Nemesis) > 0 || saved.Violates != e.Run.Primary().Name {
			t.Errorf("want fewer faults that violate %s:\n%s", e.Run.Primary().Name, saved.Source)
		}
		// More than one fault may remain, because faults also change the order of the clients' turns.
		// Removing any one of them must make the run pass.
		for i, fault := range saved.Messages {
			without := *saved
			without.Messages = slices.Delete(slices.Clone(saved.Messages), i, i+1)
			if !passes(t, m, &without) {
				t.Errorf("the violation does not need %v:\n%s", fault, saved.Source)
			}
		}
		if first != nil && !slices.Equal(first, saved.Messages) {
			t.Errorf("the same seed found %v and %v", first, saved.Messages)
		}
		first = saved.Messages
		if e.Hits < 9 {
			t.Errorf("%d of %d runs showed the violation again", e.Hits, e.Runs)
		}
	}
}

// passes reports whether a scenario passes with only its own faults.
func passes(t *testing.T, m mutants.Mutant, sc *scenarios.Scenario) bool {
	t.Helper()
	e, err := simulate(t, m, sc)
	if err != nil {
		t.Fatal(err)
	}
	return e.Singles > 0 // further faults are planned only after a pass
}

// exploration is a simulation with its finding. Without one, it has only a run with the test's status.
type exploration struct {
	*faults.Simulation
	*explore.Finding
}

// simulate explores the single faults of a scenario.
func simulate(t *testing.T, m mutants.Mutant, sc *scenarios.Scenario) (exploration, error) {
	t.Helper()
	budget := 10 * time.Second
	if m.Property != "" {
		budget = 5 * time.Minute // for busy machines; the simulation ends when it finds the flaw
	}
	e := exploration{Simulation: &faults.Simulation{Time: budget}}
	result, err := explore.Test{Cases: []explore.Case{{Scenario: sc, Spec: spec(t, m, sc)}}, Serve: m.Serve, Out: t.TempDir()}.Run(t.Context(), e.Test)
	e.Finding = append(result.Findings, &explore.Finding{Trial: &explore.Trial{Run: &reports.Run{Status: result.Status()}}})[0]
	return e, err
}

// spec says how to run a scenario with a mutant.
func spec(t *testing.T, m mutants.Mutant, sc *scenarios.Scenario) run.Spec {
	t.Helper()
	b, err := backends.Find(m.Backend())
	if err != nil {
		t.Fatal(err)
	}
	spec := run.Spec{Backend: b, Seed: 1}
	if len(sc.Resources) > 0 {
		spec.Resource = sc.Resources[0]
	}
	return spec
}
