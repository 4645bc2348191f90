package oracle

import (
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// The tests in this file compare the checker with a simulated service that knows the truth. To test one property:
//
//	go test ./checker/oracle -run 'TestOracle.*/lease'
//
// LOCKCHECK_HISTORIES sets the number of histories per test.

func oracleHistories(t *testing.T, usual int) uint64 {
	if s := os.Getenv("LOCKCHECK_HISTORIES"); s != "" {
		n, err := strconv.Atoi(s)
		if err != nil {
			t.Fatal(err)
		}
		return uint64(n)
	}
	return uint64(usual)
}

func oracleSource(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 0)) }

// oracleOptions returns the options for judging a simulated history.
func oracleOptions(t Traits) checker.Options {
	o := checker.Options{Drift: t.Drift, NoSecondOpinion: true}
	if t.Reentrant {
		o.Model = "reentrant-mutex"
		if t.Tokens {
			o.Model = "reentrant-fenced-mutex"
		}
	}
	return o
}

// mistakes counts histories that the checkers misjudge in one way.
type mistakes struct {
	count int
	seed  uint64
	small []history.Event // the smallest one
	why   string          // the checker's verdict on it
}

func (m *mistakes) add(seed uint64, events []history.Event, why string) {
	m.count++
	if m.small == nil || len(events) < len(m.small) {
		m.seed, m.small, m.why = seed, events, why
	}
}

func (m *mistakes) report(t *testing.T, what string, of uint64) {
	if m.count > 0 {
		t.Errorf("%s: %d of %d histories. The smallest, of seed %d:\n%s%s",
			what, m.count, of, m.seed, Lines(m.small), m.why)
	}
}

func says(p *checker.Property) string { return string(p.Verdict) + ": " + p.Why }

// detected reports whether the checker found what the simulation calls a violation. The simulation
// knows which releases got a wrong answer, whether or not they did harm.
func detected(r *checker.Report, property string) bool {
	return r.Property(property).Verdict == checker.Violated ||
		property == checker.Release && slices.ContainsFunc(r.Findings, func(f checker.Finding) bool { return f.Code == checker.LateRelease })
}

// TestOracleCorrect judges histories of correct services. Only what the simulation
// knows to be broken may be violated, such as mutex when two clients believe at once.
// Porcupine must agree on each history.
func TestOracleCorrect(t *testing.T) {
	n := oracleHistories(t, 20_000)
	alarms := make([]mistakes, len(checker.Properties())) // by property
	misses := slices.Clone(alarms)
	for seed := range n {
		r := oracleSource(seed)
		traits := RandomTraits(r)
		events, truth := Simulate(r, traits)
		options := oracleOptions(traits)
		options.NoSecondOpinion, options.Timeout = false, 10*time.Minute
		report := checker.Check(Build(events), options)
		for i, p := range report.Properties {
			if p.Second != nil && p.Second.Outcome != checker.Agrees {
				t.Fatalf("seed %d: porcupine has %s on %s: %s", seed, p.Second.Outcome, p.Name, p.Second.Detail)
			}
			switch violated := detected(report, p.Name); {
			case violated && !truth[p.Name]:
				alarms[i].add(seed, events, says(&p))
			case !violated && truth[p.Name] && p.Name == checker.Mutex && !traits.Cut && !traits.Reentrant && traits.Drift == 0: // the libraries of reentrant locks differ after a loss
				misses[i].add(seed, events, says(&p))
			}
		}
	}
	for i, p := range checker.Properties() {
		t.Run(p.Name, func(t *testing.T) {
			alarms[i].report(t, "false alarm", n)
			misses[i].report(t, "missed", n)
		})
	}
}

// TestOracleBroken checks what share of the real violations of broken services is
// found. A record does not prove all of them.
func TestOracleBroken(t *testing.T) {
	n := oracleHistories(t, 5_000)
	for _, want := range []struct {
		property string
		defect   Defect
		floor    float64 // slightly below what the records prove
	}{
		{"lease", GrantsTwice, 0.70},
		{"lease", ShortLease, 0.40},
		{"token", BadTokens, 0.67},
		{"release", AnyRelease, 0.50},
		{"liveness", KeepsReleased, 0.15},
		{"liveness", KeepsCrashed, 0.20},
		{"fence", StaleWrites, 0.95},
	} {
		t.Run(want.property+"/"+string(want.defect), func(t *testing.T) {
			found, all := 0, 0
			for seed := range n {
				r := oracleSource(seed)
				traits := RandomTraits(r)
				traits.Defect, traits.Events, traits.Cut, traits.RenewAnew = want.defect, 60, false, false
				traits.Lease = max(traits.Lease, 100*time.Millisecond)
				traits.Tokens, traits.Resource, traits.Fenced = true, true, true
				traits.Drift, traits.Reentrant = 0, false
				traits.Sessions, traits.Unstated, traits.Tokenless = 0, 0, 0 // the floors are those of full records
				switch want.defect {
				case KeepsCrashed:
					traits.Die = 0.5
				case StaleWrites:
					traits.Slow = 0.3
				}
				events, truth := Simulate(r, traits)
				if !truth[want.property] {
					continue
				}
				all++
				h := Build(events)
				if detected(checker.Check(h, oracleOptions(traits)), want.property) {
					found++
				}
			}
			if all == 0 {
				t.Skip("no violation in so few histories")
			}
			share := float64(found) / float64(all)
			t.Logf("found %d of %d violations: %.0f %%", found, all, 100*share)
			if share < want.floor {
				t.Errorf("want at least %.0f %%", 100*want.floor)
			}
		})
	}
}
