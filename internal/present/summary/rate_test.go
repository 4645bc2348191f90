package summary

import (
	"math"
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// The bounds for n come from tables of Clopper and Pearson, one-sided at 95 %. With no
// occurrence they are 1 - 0.05^(1/n).
func TestUpperBound(t *testing.T) {
	for _, c := range []struct {
		k, n int
		want float64
	}{
		{0, 1, 0.95}, {0, 2, 0.77639}, {0, 10, 0.25887}, {0, 59, 0.04951}, {0, 100, 0.029513}, {0, 298, 0.010002}, {0, 1000000, 2.9957e-6},
		{1, 10, 0.39416}, {2, 10, 0.50690}, {5, 10, 0.77756}, {9, 10, 0.99488}, {10, 10, 1}, {1, 100, 0.04656},
		{0, 0, 1},
	} {
		if got := upperBound(c.k, c.n); math.Abs(got-c.want) > 1e-4*math.Max(c.want, 1e-2) {
			t.Errorf("%d in %d: below %.6g, want %.6g", c.k, c.n, got, c.want)
		}
	}
}

// Percentages are bounds, so they are never rounded down.
func TestBoundsAreRoundedUp(t *testing.T) {
	for p, want := range map[float64]string{
		1: "100 %", 0.95: "95 %", 0.2588: "26 %", 0.25: "25 %", 0.0951: "9.6 %", 0.05: "5.0 %", 0.0295: "3.0 %", 0.009951: "1.00 %", 0.0029957: "0.30 %", 2.9957e-6: "0.00030 %",
	} {
		if got := percent(p); got != want {
			t.Errorf("%v is told as %s, want %s", p, got, want)
		}
	}
}

func TestTheRateIsOfRunsThatWereDecided(t *testing.T) {
	with := func(s reports.Status) func(string) *reports.Run {
		return func(string) *reports.Run { return &reports.Run{Status: s, Faults: 2, GrantsUnderFault: 3} }
	}
	pass, violation, inconclusive, failed := with(reports.Pass), with(reports.Violation), with(reports.Inconclusive), with(reports.Error)
	some := func(n int, one func(string) *reports.Run) (runs []*reports.Run) {
		for range n {
			r := one("a")
			r.Faults, r.GrantsUnderFault = 2, 3
			runs = append(runs, r)
		}
		return runs
	}
	known := pass("a")
	known.Known = []string{checker.Mutex}
	for _, c := range []struct {
		runs []*reports.Run
		want string
	}{
		{some(1, pass), "no violation in 1 run with 2 faults and 3 grants under fault; with 95 % confidence the rate is below 95 %"},
		{slices.Concat(some(59, pass), some(9, inconclusive), some(2, failed)), "no violation in 59 runs with 118 faults and 177 grants under fault; with 95 % confidence the rate is below 5.0 %"},
		{slices.Concat(some(9, pass), some(1, violation)), "1 violation in 10 runs with 20 faults and 30 grants under fault; with 95 % confidence the rate is below 40 %"},
		{some(2, violation), "2 violations in 2 runs with 4 faults and 6 grants under fault"},
		{some(3, inconclusive), "3 runs, all inconclusive"},
		{[]*reports.Run{known}, "no new violation in 1 run with 2 faults and 3 grants under fault; with 95 % confidence the rate is below 95 %"},
	} {
		if got := Rate(c.runs); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}
