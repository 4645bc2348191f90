package explore

import (
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/scenarios"
)

// LongestLease limits the leases of retries.
const LongestLease = 5 * time.Second

// longerLease returns the lease with which to repeat a scenario, or 0 if there is none. Times
// that the scenario does not state in leases limit it: a wait or a fault that was meant to
// outlast the lease must still do so.
func longerLease(sc *scenarios.Scenario, lease time.Duration, factor int) time.Duration {
	var fixed []time.Duration
	for _, s := range sc.Steps {
		if s.Do == history.Acquire {
			fixed = append(fixed, s.Within.Time)
		}
	}
	if w := sc.Workload; w != nil && 2*w.Work.Time >= lease {
		fixed = append(fixed, w.Work.Time)
	}
	for _, i := range sc.Nemesis {
		fixed = append(fixed, i.For.Time)
	}
	for _, f := range sc.Faults() {
		for _, value := range f.With {
			d, _ := time.ParseDuration(value) // 0 for other parameters
			fixed = append(fixed, d.Abs())
		}
	}
	longer := min(time.Duration(factor)*lease, LongestLease)
	for _, d := range fixed {
		if d > 0 {
			longer = min(longer, d/2)
		}
	}
	if longer < 2*lease {
		return 0
	}
	return longer
}
