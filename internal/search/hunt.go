package search

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Hunt is a search for a schedule of faults that violates a property reproducibly.
type Hunt struct {
	// Plan has one case, whose scenario is a workload. Its Spec names the faults from which
	// schedules are drawn and, in Gate, the properties to violate.
	Plan batch.Plan
	// Short is a shorter scenario for the search in virtual time, which tries faults at every
	// message. Nil means the scenario of the plan.
	Short    *scenarios.Scenario
	Generate bool              // generated stories come first
	Time     time.Duration     // limit for finding a violation; shrinking takes extra time
	Save     string            // file for the shrunk scenario
	Progress func(line string) // called with one line for each event of the hunt
}

// Found is the result of a hunt.
type Found struct {
	*Finding // nil if there is none; its scenario is the saved one

	Trials       int // number of runs until the violation, or of all runs
	Inconclusive int // number of inconclusive runs
	Failed       int // number of runs that failed because of the environment
	Elapsed      time.Duration
	First        time.Duration // time until the first run with a violation, reproducible or not
}

// phaseShare limits the stories and the search in virtual time: each may take 1/phaseShare of a
// hunt's time.
const phaseShare = 4

// Run tries up to three searches, and stops at the first violation that real servers show:
//
//  1. generated stories, if h.Generate is set;
//  2. faults in virtual time, if the lock supports virtual time;
//  3. random schedules of faults in real time.
//
// Run shrinks a schedule that fails reproducibly, and saves it as a scenario. If time runs out
// first, Run saves the last schedule that failed, with its hit rate. It returns an error only if
// runs cannot be made at all.
func (h Hunt) Run(ctx context.Context) (*Found, error) {
	h.Plan.Cache, h.Plan.Command, h.Plan.Keep = servers.NewCache(), nil, []reports.Status{reports.Violation}
	defer h.Plan.Cache.Close()
	if r, err := h.Plan.CheckAdapter(ctx); err != nil {
		return nil, err
	} else if r != nil && r.Unusable {
		return nil, fmt.Errorf("%s; see %s", strings.Join(r.Reasons, "; "), r.Dir)
	}
	begin := time.Now()
	for _, search := range []func(context.Context) (*Found, error){h.tellStories, h.simulate} {
		if f, err := search(ctx); err != nil || f != nil {
			return f, err
		}
	}
	h.Time -= min(time.Since(begin), 2*h.Time/phaseShare)
	return h.drawSchedules(ctx)
}

// tellStories plays generated stories with the hunt's kinds of faults. It uses virtual time if
// the lock supports that. It returns nil unless real servers showed a violation.
func (h Hunt) tellStories(ctx context.Context) (*Found, error) {
	if !h.Generate {
		return nil, nil
	}
	begin, stories := time.Now(), Stories{Spec: h.Plan.Cases[0].Spec, Plan: h.Plan, Faults: []string{}, Within: h.Time / phaseShare}
	for _, f := range stories.Spec.Faults {
		stories.Faults = append(stories.Faults, f.Kind)
	}
	stories.Spec.Faults, stories.Plan.FailFast = nil, true
	virtual := run.CheckVirtual(moves.Opening(), stories.Spec) == nil
	if virtual {
		stories.Spec = stories.Spec.Virtual()
	}
	result, err := stories.Run(ctx, func(*Finding) {})
	if err != nil {
		h.Progress("the generated stories failed: " + err.Error())
		return nil, nil
	}
	f := &Found{Trials: 1}
	if result.Summary != nil {
		f.Trials = result.Summary.Coverage.Stories
		h.Progress(result.Summary.Coverage.String())
	}
	if len(result.Findings) == 0 || result.Findings[0].Property == "" {
		return nil, nil
	}
	f.Finding = result.Findings[0]
	if virtual {
		if f.Finding, err = h.onRealServers(ctx, f.Finding); f.Finding == nil {
			return nil, err
		}
	}
	f.Elapsed = time.Since(begin)
	f.First = f.Elapsed
	return f, f.save(h.Save, fmt.Sprintf("Found among the stories of seed %d", stories.Spec.Seed))
}

// onRealServers repeats a finding in virtual time on real servers. It returns nil if they do not show it.
func (h Hunt) onRealServers(ctx context.Context, f *Finding) (*Finding, error) {
	h.Progress(fmt.Sprintf("in virtual time: %s (%s); repeating it on real servers", f.Run.Title(), f.Run.Outline()))
	confirmed, err := f.OnRealServers(ctx, h.Plan, nil, Rule{Runs: 10, Hits: 1, Within: 3})
	if err != nil {
		return nil, err
	}
	if confirmed.Run == nil {
		h.Progress(fmt.Sprintf("none of %d runs on real servers showed the violation: the fault may need a moment that they miss, such as a renewal in the background, or the simulation is wrong; see %s", confirmed.Runs, f.Run.Dir))
		return nil, nil
	}
	return confirmed, nil
}

// simulate searches for faults that break the lock in virtual time, and repeats what it finds
// on real servers. It returns nil unless a real run showed the violation.
func (h Hunt) simulate(ctx context.Context) (*Found, error) {
	begin, c := time.Now(), h.Plan.Cases[0]
	c.Scenario = cmp.Or(h.Short, c.Scenario)
	if run.CheckVirtual(c.Scenario, c.Spec) != nil {
		return nil, nil // the search in real time needs no simulation
	}
	e, err := Simulation{Case: c, Out: h.Plan.Out, Time: h.Time / phaseShare, Combine: true}.Run(ctx)
	if err != nil {
		h.Progress("the simulation in virtual time failed: " + err.Error())
		return nil, nil
	}
	if e.Run.Status != reports.Violation {
		h.Progress("in virtual time: " + e.Covered())
		return nil, nil
	}
	confirmed, err := h.onRealServers(ctx, &e.Finding)
	if confirmed == nil {
		return nil, err
	}
	took := time.Since(begin)
	f := &Found{Finding: confirmed, Trials: 1 + e.TriedSingles + e.TriedPairs + e.TriedSets, Elapsed: took, First: took}
	return f, f.save(h.Save, fmt.Sprintf("Found in virtual time and confirmed on real servers, both with seed %d", c.Spec.Seed))
}

// drawSchedules searches in real time, with a random schedule for each seed.
func (h Hunt) drawSchedules(ctx context.Context) (*Found, error) {
	begin, f := time.Now(), &Found{}
	s := search{
		plan: h.Plan, until: begin.Add(h.Time), progress: h.Progress, insist: true,
		shrinkBy: Rule{Runs: 3, Hits: 3, Within: 3}, confirmBy: Rule{Runs: 10, Hits: 9, Within: 10},
	}
	s.next = func(number int) (batch.Case, bool) {
		c := h.Plan.Cases[0]
		c.Spec.Seed += int64(number)
		return c, true
	}
	drawn := 0 // number of faults in the schedule of the last finding
	s.tried = func(t trial) {
		f.Trials, f.Elapsed = s.counted, time.Since(begin)
		scheduled := record.HeaderOf(t.run.History).Scheduled
		if t.first {
			f.First, drawn = cmp.Or(f.First, f.Elapsed), scheduled
		}
		h.Progress(fmt.Sprintf("run %d, seed %d, %d faults: %s", f.Trials, t.run.Seed, scheduled, f.count(t.run)))
	}
	if err := s.run(ctx); err != nil || len(s.findings) == 0 {
		return f, err
	}
	f.Finding = s.findings[len(s.findings)-1]
	return f, f.save(h.Save, fmt.Sprintf("Found from seed %d and shrunk from %d faults to %d", f.Run.Seed, drawn, len(f.Scenario.Nemesis)))
}

// count updates the counters for a run and describes its result.
func (f *Found) count(r *reports.Run) string {
	switch r.Status {
	case reports.Violation:
		return strings.Join(r.Violated(), ", ") + " violated"
	case reports.Error:
		f.Failed++
		return "failed: " + reports.Printable(strings.Join(r.Reasons, "; "))
	case reports.Inconclusive:
		f.Inconclusive++
		return "inconclusive: " + reports.Printable(strings.Join(r.Reasons, "; "))
	}
	return "no violation"
}

// save saves the scenario that showed the violation. The file begins
// with a comment that contains how, such as "Found from seed 1".
func (f *Found) save(file, how string) (err error) {
	f.Scenario.Source = f.Source()
	f.Scenario, err = f.Scenario.Edit(scenarios.Edit{
		Comment: fmt.Sprintf("%s.\n%s is violated. %s.", how, f.Property, f.Rated()),
		Fields: map[string]string{
			"name": fmt.Sprintf("hunt-%s-%d", f.Run.Backend, f.Run.Seed), "summary": fmt.Sprintf("A schedule under which %s is violated", f.Property),
			"violates": f.Property, "backends": f.Run.Backend, "resources": f.Run.Resource, "ttl": f.Run.TTL.String(),
		},
		Messages: f.Scenario.Messages,
	})
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, f.Scenario.Source, 0o644); err != nil {
		return fmt.Errorf("save the scenario: %w", err)
	}
	return nil
}

// Rated says how often the shrunk scenario showed the violation.
func (f *Found) Rated() string {
	if f.Runs == 0 {
		return "It was not run again, because the hunt was interrupted"
	}
	return fmt.Sprintf("Reproduced in %d of %d runs", f.Hits, f.Runs)
}
