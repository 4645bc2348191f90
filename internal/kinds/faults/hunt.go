package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Hunt is a search for a schedule of faults that violates a property reproducibly. The test has one case,
// whose scenario is a workload. Its Spec names the faults from which schedules are drawn and, in Gate, the
// properties to violate.
type Hunt struct {
	// Short is a shorter scenario for the search in virtual time, which tries faults at every
	// message. Nil means the scenario of the case.
	Short    *scenarios.Scenario
	Generate bool              // generated stories come first
	Variants []library.Variant // the stories test them after the usual options
	Time     time.Duration     // limit for finding a violation; shrinking takes extra time
	Save     string            // file for the shrunk scenario
	Tell     func(line string) // called with one line for each event of the hunt

	// What the hunt has found.
	*explore.Finding     // nil if there is none; its scenario is the saved one
	Trials           int // number of runs until the violation, or of all runs
	Inconclusive     int // number of inconclusive runs
	Failed           int // number of runs that failed because of the environment
	Elapsed          time.Duration
	First            time.Duration // time until the first run with a violation, reproducible or not
}

// phaseShare limits the stories and the search in virtual time: each may take 1/phaseShare of a
// hunt's time.
const phaseShare = 4

// Test tries up to three searches, and stops at the first violation that real servers show:
//
//  1. generated stories, if h.Generate is set;
//  2. faults in virtual time, if the lock supports virtual time;
//  3. random schedules of faults in real time.
//
// It shrinks a schedule that fails reproducibly, and saves it as a scenario. If time runs out first, it
// saves a schedule that failed, with its hit rate. It returns an error only if runs cannot be made at all.
func (h *Hunt) Test(ctx context.Context, t *explore.Test) error {
	// The first searches only give leads, so each has a result of its own.
	lead := explore.Test{Cases: t.Cases, Crowd: t.Parallel, FailFast: true, Out: t.Out, Cache: t.Cache, Progress: t.Progress, OnNews: h.Tell}
	if r, err := lead.Run(ctx, scenario.CheckAdapter); err != nil {
		return err
	} else if len(r.Findings) > 0 && r.Findings[0].Run.Unusable {
		return fmt.Errorf("%s; see %s", strings.Join(r.Findings[0].Run.Reasons, "; "), r.Findings[0].Run.Dir)
	}
	begin := time.Now()
	for _, search := range []func(context.Context, explore.Test) (*explore.Finding, string){h.tellStories, h.simulate} {
		began := time.Now()
		f, how := search(ctx, lead)
		if f != nil && f.Spec.Runtime == run.VirtualRuntime {
			var err error
			if f, err = h.onRealServers(ctx, t, f); err != nil {
				return err
			}
		}
		if f != nil {
			h.Elapsed = time.Since(began)
			h.First = h.Elapsed
			return errors.Join(t.Found(f.Trial), h.save(f, how))
		}
	}
	h.Trials = 0
	return h.drawSchedules(ctx, t, h.Time-min(time.Since(begin), 2*h.Time/phaseShare))
}

// violation returns the first finding of a search if that is a violation, and else nil.
func violation(r *explore.Result) *explore.Finding {
	if len(r.Findings) == 0 || r.Findings[0].Property() == "" {
		return nil
	}
	return r.Findings[0]
}

// tellStories plays generated stories with the hunt's kinds of faults, in virtual time if the lock supports that.
func (h *Hunt) tellStories(ctx context.Context, t explore.Test) (_ *explore.Finding, how string) {
	if !h.Generate {
		return nil, ""
	}
	spec := t.Cases[0].Spec
	o := stories.Options{Faults: []string{}, Within: h.Time / phaseShare, Endless: true}
	for _, f := range spec.Faults {
		o.Faults = append(o.Faults, f.Kind)
	}
	if spec.Faults = nil; run.CheckVirtual(moves.Opening(), spec) == nil {
		spec = spec.Virtual()
	}
	h.Trials, t.Subjects = 1, []run.Spec{spec}
	for _, v := range h.Variants {
		t.Subjects = append(t.Subjects, spec.WithVariant(v))
	}
	played := 0
	t.OnTotal = func(total *explore.Total) {
		played += total.Stories
		h.Trials = played
		if total.Spec.Variant == spec.Variant {
			h.Tell(total.Coverage.String())
		}
	}
	r, err := t.Run(ctx, o.Test)
	if err != nil {
		h.Tell("the generated stories failed: " + err.Error())
		return nil, ""
	}
	for _, v := range h.Variants {
		h.Tell("variant " + v.Name + ": " + outcomeOf(r, v.Name))
	}
	return violation(r), fmt.Sprintf("Found among the stories of seed %d", spec.Seed)
}

// outcomeOf says in a few words what the stories have shown of a variant.
func outcomeOf(r *explore.Result, variant string) string {
	for _, f := range r.Findings {
		if f.Run.Variant == variant {
			return fmt.Sprintf("%s (%s); see %s", f.Run.Status, f.Run.Outline(), f.Run.Dir)
		}
	}
	for _, total := range r.Totals {
		if total.Spec.Variant == variant {
			return reports.Stories(total.Passed()) + " passed"
		}
	}
	return "not tested"
}

// simulate searches for faults that break the lock in virtual time.
func (h *Hunt) simulate(ctx context.Context, t explore.Test) (_ *explore.Finding, how string) {
	c := t.Cases[0]
	if c.Scenario = cmp.Or(h.Short, c.Scenario); run.CheckVirtual(c.Scenario, c.Spec) != nil {
		return nil, "" // the search in real time needs no simulation
	}
	m := Simulation{Time: h.Time / phaseShare, Combine: true}
	t.Cases, t.Progress = []explore.Case{c}, nil
	r, err := t.Run(ctx, m.Test)
	if err != nil {
		h.Tell("the simulation in virtual time failed: " + err.Error())
		return nil, ""
	}
	if h.Trials = 1 + m.TriedSingles + m.TriedPairs + m.TriedSets; violation(r) == nil {
		h.Tell("in virtual time: " + m.Covered())
	}
	return violation(r), fmt.Sprintf("Found in virtual time and confirmed on real servers, both with seed %d", c.Spec.Seed)
}

// onRealServers repeats a finding in virtual time on real servers. It returns nil if they do not show it.
func (h *Hunt) onRealServers(ctx context.Context, t *explore.Test, f *explore.Finding) (*explore.Finding, error) {
	h.Tell(fmt.Sprintf("in virtual time: %s (%s); repeating it on real servers", f.Run.Title(), f.Run.Outline()))
	c := f.Case
	c.Spec.Runtime = run.LocalRuntime
	confirmed, err := t.Repeat(ctx, c, explore.Quorum{Runs: 10, Hits: 1, Within: 3, Alone: true})
	if confirmed.Trial != nil || err != nil {
		return confirmed, err
	}
	h.Tell(fmt.Sprintf("none of %d runs on real servers showed the violation: the fault may need a moment that they miss, such as a renewal in the background, or the simulation is wrong; see %s", confirmed.Runs, f.Run.Dir))
	return nil, nil
}

// drawSchedules searches in real time, with a random schedule for each seed.
func (h *Hunt) drawSchedules(ctx context.Context, t *explore.Test, within time.Duration) error {
	begin, next := time.Now(), t.Cases[0]
	next.Player, next.Generated, t.FailFast = player.Player{}, true, true
	drawn := map[int64]int{} // the number of faults, by the seed of a run with a violation
	thrice := explore.Quorum{Runs: 3, Hits: 3, Alone: true}
	outcome, err := t.Search(ctx, explore.Kind{
		Rules: explore.Rules{
			Time: max(1, within), Order: explore.AsProposed, MostCandidates: mostCandidates,
			Repeat: thrice, Shrink: thrice, Confirm: explore.Quorum{Runs: 10, Hits: 9, Alone: true},
		},
		Room: func() int { return cmp.Or(t.Parallel, explore.DefaultParallel()) }, Smaller: passes, Standalone: standalone,
		Next: func(explore.Moment) (explore.Case, bool) {
			c := next
			next.Spec.Seed++
			return c, true
		},
		Assess: func(t *explore.Trial) {
			if assess(t); t.Run.Status != reports.Violation {
				t.Symptom = ""
			}
			t.Needs = 0
		},
		Notice: func(t *explore.Trial) {
			h.Trials, h.Elapsed = h.Trials+1, time.Since(begin)
			scheduled := record.HeaderOf(t.Run.History).Scheduled
			if t.Fate == explore.Failed {
				h.First, drawn[t.Run.Seed] = cmp.Or(h.First, h.Elapsed), scheduled
			}
			h.Tell(fmt.Sprintf("run %d, seed %d, %d faults: %s", h.Trials, t.Run.Seed, scheduled, h.count(t.Run)))
		},
		Learn: func(t *explore.Trial) {
			if t.Fate == explore.Failed && t.Finding == nil {
				h.Tell("too few repeated runs showed the violation: the search continues")
			}
		},
	})
	if err != nil || len(outcome.Findings) == 0 {
		return err
	}
	f := outcome.Findings[max(0, slices.IndexFunc(outcome.Findings, func(f *explore.Finding) bool { return f.Confirmed }))]
	return h.save(f, fmt.Sprintf("Found from seed %d and shrunk from %d faults to %d", f.Run.Seed, drawn[f.Run.Seed], len(f.Scenario.Nemesis)))
}

// count updates the counters for a run and describes its result.
func (h *Hunt) count(r *reports.Run) string {
	switch r.Status {
	case reports.Violation:
		return strings.Join(r.Violated(), ", ") + " violated"
	case reports.Error:
		h.Failed++
		return "failed: " + reports.Printable(strings.Join(r.Reasons, "; "))
	case reports.Inconclusive:
		h.Inconclusive++
		return "inconclusive: " + reports.Printable(strings.Join(r.Reasons, "; "))
	}
	return "no violation"
}

// save makes a finding the hunt's, and saves its scenario. The file begins
// with a comment that contains how, such as "Found from seed 1".
func (h *Hunt) save(f *explore.Finding, how string) (err error) {
	h.Finding = f
	if f.Run.Variant != "" {
		how += ". Run it with --variant " + f.Run.Variant
	}
	f.Scenario.Source = f.Source()
	f.Scenario, err = f.Scenario.Edit(scenarios.Edit{
		Comment: fmt.Sprintf("%s.\n%s is violated. %s.", how, f.Property(), h.Rated()),
		Fields: map[string]string{
			"name": fmt.Sprintf("hunt-%s-%d", f.Run.Backend, f.Run.Seed), "summary": fmt.Sprintf("A schedule under which %s is violated", f.Property()),
			"violates": f.Property(), "backends": f.Run.Backend, "resources": f.Run.Resource, "ttl": f.Run.TTL.String(),
		},
		Messages: f.Scenario.Messages,
	})
	if err != nil {
		return err
	}
	if err := os.WriteFile(h.Save, f.Scenario.Source, 0o644); err != nil {
		return fmt.Errorf("save the scenario: %w", err)
	}
	return nil
}

// Rated says how often the shrunk scenario showed the violation.
func (h *Hunt) Rated() string {
	if h.Runs == 0 {
		return "It was not run again, because the hunt was interrupted"
	}
	return fmt.Sprintf("Reproduced in %d of %d runs", h.Hits, h.Runs)
}
