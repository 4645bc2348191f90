// Package sweep measures what the length of a lease costs: how often a pause of the
// holder leads to a violation, and how long the lock stays taken after the holder's
// death.
package sweep

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Options say what to measure.
type Options struct {
	Leases []time.Duration
	Pauses int // number of paused holders per lease
	Deaths int // number of killed holders per lease
	// The lengths of pauses have a Pareto distribution with the minimum Least and the index
	// Tail: the share of pauses longer than t is (Least/t)^Tail. If Tail is 1 or less, this
	// distribution has no mean. Pauses longer than Most are shortened to Most.
	Least, Most time.Duration
	Tail        float64
}

// Check returns an error if an option is out of range.
func (o Options) Check() error {
	switch {
	case len(o.Leases) == 0:
		return fmt.Errorf("a sweep needs leases")
	case slices.Min(o.Leases) < time.Millisecond:
		return fmt.Errorf("lease %v: must be at least a millisecond", slices.Min(o.Leases))
	case o.Pauses < 1 || o.Pauses > 10_000:
		return fmt.Errorf("%d pauses: must be from 1 to 10000", o.Pauses)
	case o.Deaths < 0 || o.Deaths > 100:
		return fmt.Errorf("%d deaths: must be from 0 to 100", o.Deaths)
	case o.Least < time.Millisecond || o.Most < o.Least:
		return fmt.Errorf("pauses from %v to %v: the shortest must be at least a millisecond, and no longer than the longest", o.Least, o.Most)
	case !(o.Tail > 0 && o.Tail < 100):
		return fmt.Errorf("tail %v: must be above 0 and below 100", o.Tail)
	}
	return nil
}

// drawPauses returns the lengths of the pauses. They depend only on the seed, so that
// all leases are measured with the same ones.
func (o Options) drawPauses(seed int64) []time.Duration {
	rng := rand.New(rand.NewPCG(uint64(seed), 3))
	pauses := make([]time.Duration, o.Pauses)
	for i := range pauses {
		pauses[i] = min(time.Duration(float64(o.Least)*math.Pow(1-rng.Float64(), -1/o.Tail)), o.Most)
	}
	return pauses
}

// Point is the result for one lease.
type Point struct {
	Lease      time.Duration   `json:"ttl_ns"`
	Pauses     int             `json:"pauses"`        // pauses that took effect
	Longer     int             `json:"longer"`        // drawn pauses longer than the lease
	Violations int             `json:"violations"`    // pauses in which another client was granted the lock
	Recoveries []time.Duration `json:"recoveries_ns"` // from the holder's death to the next grant
	Run        *reports.Run    `json:"run"`
}

// Rate returns the share of pauses that led to a violation, from 0 to 1.
func (p Point) Rate() float64 { return float64(p.Violations) / float64(max(p.Pauses, 1)) }

// Recovery returns the median time to recover, or 0 if none was measured.
func (p Point) Recovery() time.Duration {
	if len(p.Recoveries) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(p.Recoveries))[len(p.Recoveries)/2]
}

// faultEvery is the number of critical sections in the workload per fault.
const faultEvery = 4

// scenario returns the workload for one lease. Holders are paused between their
// check and their write, as in gc-pause, and killed after their grant.
func (o Options) scenario(lease time.Duration, pauses []time.Duration) (*scenarios.Scenario, error) {
	sc, err := scenarios.Parse("", fmt.Appendf(nil, `
name: sweep
summary: Holders are paused for random times, and killed
claims: [L3]
ttl: %v
workload: {clients: %d, check: true, wait: %v, operations: %d}
`, lease, 3+o.Deaths, o.Most+lease+time.Minute, faultEvery*(len(pauses)+o.Deaths+1)))
	if err != nil {
		return nil, err
	}
	var faults []scenarios.Injection
	for i, d := range pauses {
		faults = append(faults, scenarios.Injection{
			Fault: "pause", On: []string{"holder"}, When: history.Check, Nth: faultEvery * (i + 1), For: scenarios.Duration{Time: d},
		})
	}
	for i := range o.Deaths {
		faults = append(faults, scenarios.Injection{
			Fault: "kill", On: []string{"holder"}, When: "grant", Nth: faultEvery*(len(pauses)+i) + 2,
		})
	}
	return run.Disturb(sc, faults, "Made by lockcheck sweep.")
}

// Plan returns an empty result, and the cases that fill it: one for each lease. The caller
// must run each case once.
func Plan(o Options, lock run.Spec) (*Result, []explore.Case, error) {
	if err := o.Check(); err != nil {
		return nil, nil, err
	}
	res := &Result{
		Schema: reports.Schema, Backend: lock.Backend.Name, Seed: lock.Seed, Least: o.Least, Most: o.Most, Tail: o.Tail,
		Points: []Point{}, pauses: o.drawPauses(lock.Seed),
	}
	var cases []explore.Case
	for _, lease := range o.Leases {
		sc, err := o.scenario(lease, res.pauses)
		if err != nil {
			return nil, nil, err
		}
		lock.TTL = lease
		cases = append(cases, explore.Case{Scenario: sc, Spec: lock})
	}
	return res, cases, nil
}

// Add adds the point that a run measured, and returns it.
func (r *Result) Add(lease *reports.Run) Point {
	p := measure(lease.History)
	p.Lease, p.Run = lease.TTL, lease
	for _, d := range r.pauses {
		if d > p.Lease {
			p.Longer++
		}
	}
	r.Points = append(r.Points, p)
	return p
}

// measure counts the faults of a run and their consequences. A pause is a violation if
// another client is granted the lock while the holder is frozen, since the holder still
// believes that it holds the lock when it resumes.
func measure(h *history.History) Point {
	var p Point
	grants := checker.Holds(h, checker.Options{}).Periods
	slices.SortFunc(grants, func(a, b checker.Period) int { return cmp.Compare(a.Confirmed, b.Confirmed) })
	for _, f := range record.FaultsOf(h.Other).Effective() {
		switch {
		case len(f.On) != 1:
		case f.Kind == "pause" && f.Healing != history.Never:
			p.Pauses++
			if slices.ContainsFunc(grants, func(g checker.Period) bool {
				return h.Processes[g.Process] != f.On[0] && g.Confirmed > f.Effective && g.Confirmed < f.Healing
			}) {
				p.Violations++
			}
		case f.Kind == "kill":
			if i := slices.IndexFunc(grants, func(g checker.Period) bool { return g.Confirmed > f.Effective }); i >= 0 {
				p.Recoveries = append(p.Recoveries, time.Duration(grants[i].Confirmed-f.Effective))
			}
		}
	}
	return p
}
