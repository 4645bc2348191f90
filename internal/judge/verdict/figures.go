package verdict

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Figures that need counters of the servers.
const (
	eventsPerRelease = "events-per-release"
	triesPerRelease  = "tries-per-release"
)

// NeedsCounts reports whether a figure needs the counters of the servers.
func NeedsCounts(figure string) bool { return figure == eventsPerRelease || figure == triesPerRelease }

// Counts is the value of an event that records the servers' counters.
type Counts struct {
	backends.Counts
	Asked int64 `json:"asked"` // time at which the counters were requested, by the clock of the history
}

// Measure measures figures of a history, whether or not its scenario names them.
func Measure(h *history.History, names []string) []reports.Figure {
	var measured []reports.Figure
	for _, name := range names {
		def, ok := scenarios.FigureOf(name)
		if !ok {
			continue // a later version of lockcheck recorded this name
		}
		f := reports.Figure{Name: name, Unit: def.Unit}
		value, observations, err := gauges[name](h)
		if err != nil {
			f.Missing = err.Error()
		} else {
			f.Value = value
			f.Of = observations
		}
		measured = append(measured, f)
	}
	return measured
}

// gauge measures a figure. observations is the number of measurements that value
// summarizes, or 0 for a single one.
type gauge func(*history.History) (value float64, observations int, err error)

var gauges = map[string]gauge{
	"regranted-after":   regrantedAfter,
	"freed-after":       freedAfter,
	"losses":            losses,
	"acquire":           longestAcquire,
	"validity":          leastValidity,
	"grants-per-second": grantsPerSecond,
	"waiters":           meanWaiters,
	eventsPerRelease:    perRelease(func(c backends.Counts) int64 { return c.Events }),
	triesPerRelease:     perRelease(func(c backends.Counts) int64 { return c.Tries }),
	"lost-grants":       lostGrants,
	"lost-updates":      lostUpdates,
}

func milliseconds(ns int64) float64 { return float64(ns) / float64(time.Millisecond) }

func regrantedAfter(h *history.History) (float64, int, error) {
	last := map[int32]history.Op{} // last grant of each key
	for _, g := range h.Grants() {
		if before, ok := last[g.Key]; ok && before.Process != g.Process {
			return milliseconds(g.Ret - before.Ret), 0, nil
		}
		last[g.Key] = g
	}
	return 0, 0, errors.New("no lock was granted to one client after another")
}

func freedAfter(h *history.History) (float64, int, error) {
	faults := record.FaultsOf(h.Other).Effective()
	if len(faults) == 0 {
		return 0, 0, errors.New("no fault was in effect")
	}
	for _, g := range h.Grants() {
		if g.Ret > faults[0].Effective {
			return milliseconds(g.Ret - faults[0].Effective), 0, nil
		}
	}
	return 0, 0, errors.New("no lock was granted after the fault")
}

// losses counts loss notices. The result is also 0 if clients cannot receive them.
func losses(h *history.History) (float64, int, error) { return float64(len(h.Notices)), 0, nil }

func longestAcquire(h *history.History) (float64, int, error) {
	all := h.Grants()
	if len(all) == 0 {
		return 0, 0, errors.New("no lock was granted")
	}
	var longest int64
	for _, g := range all {
		longest = max(longest, g.Ret-g.Call)
	}
	return milliseconds(longest), len(all), nil
}

func leastValidity(h *history.History) (float64, int, error) {
	least := int64(history.Never)
	n := 0
	for _, g := range h.Grants() {
		if until := h.Terms[g.Term].Until; until != 0 {
			least = min(least, until-g.Ret)
			n++
		}
	}
	if n == 0 {
		return 0, 0, errors.New("no grant says for how long it is valid")
	}
	return milliseconds(least), n, nil
}

func grantsPerSecond(h *history.History) (float64, int, error) {
	all := h.Grants()
	if len(all) < 2 {
		return 0, 0, fmt.Errorf("%d grants: a rate needs two", len(all))
	}
	duration := time.Duration(all[len(all)-1].Ret - all[0].Ret)
	return float64(len(all)-1) / duration.Seconds(), len(all), nil
}

// reading is one reading of the servers' counters.
type reading struct {
	backends.Counts
	time int64 // midpoint between the request and the answer
}

// readings returns the first and the last reading of a history.
func readings(h *history.History) (first, last reading, err error) {
	var all []history.Event
	for _, e := range h.Other {
		if e.Process == history.Harness && e.F == record.CountsEvent {
			all = append(all, e)
		}
	}
	if len(all) < 2 {
		return first, last, errors.New("the server counters were not read twice: the servers have none, or too few clients waited at the same time")
	}
	if first, err = parseReading(all[0]); err != nil {
		return first, last, err
	}
	last, err = parseReading(all[len(all)-1])
	return first, last, err
}

func parseReading(e history.Event) (reading, error) {
	if e.Error != "" {
		return reading{}, errors.New(e.Error)
	}
	var c Counts
	if err := json.Unmarshal(e.Value, &c); err != nil {
		return reading{}, fmt.Errorf("event %d: %w", e.Index, err)
	}
	return reading{c.Counts, c.Asked + (e.Time-c.Asked)/2}, nil
}

// releases returns the releases invoked between the first and the last reading, or all
// releases if there are no readings.
func releases(h *history.History) []history.Op {
	first, last, err := readings(h)
	var all []history.Op
	for _, op := range h.Ops {
		inWindow := err != nil || first.time <= op.Call && op.Call < last.time
		if op.Kind == history.KindRelease && inWindow {
			all = append(all, op)
		}
	}
	return all
}

func meanWaiters(h *history.History) (float64, int, error) {
	waiters := 0
	all := releases(h)
	for _, release := range all {
		for _, op := range h.Ops {
			if op.Call > release.Call {
				break // the operations are sorted by invocation
			}
			if op.Kind == history.KindAcquire && op.Key == release.Key && op.Ret > release.Call {
				waiters++
			}
		}
	}
	if len(all) == 0 {
		return 0, 0, errors.New("the lock was never released")
	}
	return float64(waiters) / float64(len(all)), len(all), nil
}

// perRelease returns a gauge that divides the increase of a counter by the number of
// releases in the same period.
func perRelease(counter func(backends.Counts) int64) gauge {
	return func(h *history.History) (float64, int, error) {
		first, last, err := readings(h)
		if err != nil {
			return 0, 0, err
		}
		n := len(releases(h))
		switch {
		case counter(last.Counts) == 0:
			return 0, 0, errors.New("the server counter is still 0")
		case n == 0:
			return 0, 0, errors.New("the lock was never released between the two readings of the counters")
		}
		return float64(counter(last.Counts)-counter(first.Counts)) / float64(n), n, nil
	}
}
