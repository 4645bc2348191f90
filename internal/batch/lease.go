package batch

import (
	"context"
	"os"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// A run that the machine was too slow for is repeated with leaseFactor times the lease, up to
// LongestLease.
const (
	leaseFactor  = 4
	LongestLease = 5 * time.Second
)

// longerLease returns the lease with which to repeat a scenario, or 0 if there is none. Times
// that the scenario does not state in leases limit it: a wait or a fault that was meant to
// outlast the lease must still do so.
func longerLease(sc *scenarios.Scenario, lease time.Duration) time.Duration {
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
	longer := min(leaseFactor*lease, LongestLease)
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

// makePatiently makes a run. If the plan allows it, it repeats the run with longer leases while
// a slow machine may explain the violation. If the violation returns with each lease, the
// machine is not to blame, and the first run counts.
func (w *work) makePatiently(ctx context.Context, j job, watch func(history.Event)) (counts, tooSlow *reports.Run, err error) {
	first, err := w.make(ctx, j, watch)
	if err != nil || !w.Patient || !verdict.MayBeTooSlow(first) {
		return first, nil, err
	}
	r := first
	for {
		if j.Spec.TTL = longerLease(j.Scenario, r.TTL); j.Spec.TTL == 0 {
			return first, nil, nil
		}
		if r, err = w.make(ctx, j, watch); err != nil {
			return nil, nil, err
		}
		if !verdict.MayBeTooSlow(r) {
			return r, first, nil
		}
		if err := os.RemoveAll(r.Dir); err != nil {
			return nil, nil, err
		}
	}
}
