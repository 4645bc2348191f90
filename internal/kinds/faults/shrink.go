package faults

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/scenarios"
)

// mostCandidates limits the shrinking of a failure.
const mostCandidates = 60

// passes first omit faults. Then they make the others begin earlier and last shorter, and shorten the workload.
var passes = []explore.Pass{pass(omissions), pass(simplifications), pass(shortenings)}

// pass makes cases of the smaller candidates that a function finds.
func pass(smaller func(c candidate, lease time.Duration) []candidate) explore.Pass {
	return func(t *explore.Trial) (all []explore.Candidate) {
		whole, err := standalone(t)
		if err != nil {
			return nil // the confirmation reports it
		}
		for _, part := range smaller(candidateOf(whole.Scenario), t.Run.TTL) {
			c := whole
			if c.Scenario, err = part.scenario(whole.Scenario, t); err == nil { // else the steps make no sense without these faults
				all = append(all, explore.Candidate{Case: c, Key: string(c.Scenario.Source)})
			}
		}
		return all
	}
}

// standalone returns a trial's case with all its faults in a complete file, even those of a random schedule.
func standalone(t *explore.Trial) (c explore.Case, err error) {
	c = t.Case
	if len(c.Spec.Faults) > 0 {
		if c.Scenario, err = run.Compose(c.Scenario, c.Spec); err != nil {
			return c, err
		}
		c.Spec.Faults = nil
	}
	c.Scenario, err = candidateOf(c.Scenario).scenario(c.Scenario, t)
	return c, err
}

// candidate is a part of a finding that may still show the violation.
type candidate struct {
	faults []fault
	length scenarios.Duration // of the workload, if it has one
}

// fault is what shrinking can leave out: an entry in the nemesis of a workload, a fault at a
// message, or else all faults of one kind in a scenario with steps, which depend on each other.
type fault struct {
	kind    string
	entry   *scenarios.Injection
	message *scenarios.MessageFault
}

// candidateOf returns the candidate with all faults of a scenario.
func candidateOf(sc *scenarios.Scenario) (c candidate) {
	if sc.Workload != nil {
		c.length = sc.Workload.For
		for _, entry := range sc.Nemesis {
			c.faults = append(c.faults, fault{kind: entry.Fault, entry: &entry})
		}
	} else {
		for _, use := range sc.Faults() {
			if f := (fault{kind: use.Fault}); !use.AtMessage && !slices.Contains(c.faults, f) {
				c.faults = append(c.faults, f)
			}
		}
	}
	for _, message := range sc.Messages {
		c.faults = append(c.faults, fault{kind: message.Fault, message: &message})
	}
	return c
}

// scenario returns the scenario of a failed trial with only the candidate's faults. Its source is a
// complete file.
func (c candidate) scenario(sc *scenarios.Scenario, of *explore.Trial) (*scenarios.Scenario, error) {
	clock := "real"
	if of.Spec.Runtime == run.VirtualRuntime {
		clock = "virtual"
	}
	e := scenarios.Edit{
		Comment: fmt.Sprintf("Found in %s time. Run it with seed %d, because the messages depend on the seed.", clock, of.Spec.Seed),
		Fields: map[string]string{
			"backends": of.Run.Backend, "ttl": of.Run.TTL.String(), "violates": of.Symptom, "expect": "", "single_faults": "", "why": "",
		},
	}
	nemesis := ""
	for _, f := range c.faults {
		if f.entry != nil {
			nemesis += "- " + f.entry.String() + "\n"
		} else if f.message != nil {
			e.Messages = append(e.Messages, *f.message)
		}
	}
	if sc.Workload != nil {
		w := *sc.Workload
		w.For = c.length
		e.Fields["workload"], e.Fields["nemesis"] = w.String(), nemesis
		return sc.Edit(e)
	}
	for _, use := range sc.Faults() {
		if !slices.Contains(c.faults, fault{kind: use.Fault}) {
			e.Omit = append(e.Omit, use.Fault)
		}
	}
	return sc.Edit(e)
}

// omissions leaves out groups of faults, the largest first.
func omissions(c candidate, _ time.Duration) (all []candidate) {
	n := len(c.faults)
	for size := (n + 1) / 2; size > 0 && n > 1; size /= 2 {
		for at := 0; at < n; at += size {
			all = append(all, candidate{slices.Delete(slices.Clone(c.faults), at, min(at+size, n)), c.length})
		}
	}
	return all
}

// simplifications makes one entry of the nemesis simpler in one way.
func simplifications(c candidate, lease time.Duration) (all []candidate) {
	changes := []func(*scenarios.Injection){
		func(e *scenarios.Injection) {
			if e.When == "" { // events are easier to reproduce than times
				e.At, e.When, e.Nth = scenarios.Duration{}, "grant", 1
			}
		},
		func(e *scenarios.Injection) { e.Nth = min(e.Nth, 1) },
		func(e *scenarios.Injection) { e.After = scenarios.Duration{} },
		func(e *scenarios.Injection) {
			if e.For.Of(lease) > 3*lease/2 {
				e.For = halved(e.For, lease)
			}
		},
	}
	for i, f := range c.faults {
		for _, change := range changes {
			if f.entry == nil {
				break
			}
			entry := *f.entry
			if change(&entry); entry.String() != f.entry.String() {
				simpler := candidate{slices.Clone(c.faults), c.length}
				simpler.faults[i].entry = &entry
				all = append(all, simpler)
			}
		}
	}
	return all
}

func shortenings(c candidate, lease time.Duration) []candidate {
	if c.length.Of(lease) <= 2*lease {
		return nil
	}
	return []candidate{{c.faults, halved(c.length, lease)}}
}

// halved returns half of d, in leases with one decimal.
func halved(d scenarios.Duration, lease time.Duration) scenarios.Duration {
	return scenarios.Duration{TTLs: math.Round(5*float64(d.Of(lease))/float64(lease)) / 10}
}
