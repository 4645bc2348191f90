package faults

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/reports"
)

// Simulation is a search in virtual time. The test has one case. Its Spec.Faults are the kinds of faults to
// try; none means those that a correct lock tolerates.
type Simulation struct {
	Time    time.Duration
	Combine bool // after the single faults, try pairs and larger sets

	// What the search has tried.
	Singles, TriedSingles int      // numbers of single faults: one for each message and kind
	Pairs, TriedPairs     int      // numbers of pairs of single faults
	TriedSets             int      // number of larger sets
	Inconclusive          int      // number of other runs, which proved nothing
	Stopped               int      // number of runs that could not end, because virtual time stood still
	Judged                []string // properties that were judged under a fault, and were not violated
}

// Test first runs the scenario as it is. Then it runs it once for each message and each kind of fault that
// can begin there. It stops at the first violation or error. It removes the faults that a violation does not
// need, and repeats the run to see how often the violation returns.
func (m *Simulation) Test(ctx context.Context, t *explore.Test) error {
	base, kinds := t.Cases[0], t.Cases[0].Spec.Faults
	base.Spec, base.Player = base.Spec.Virtual(), player.Player{}
	base.Spec.Faults = nil
	assessLast := func(t *explore.Trial) {
		assess(t)
		t.Fatal, t.Certain = t.Symptom != "", t.Run.Status != reports.Violation
	}
	control, err := t.Once(context.WithoutCancel(ctx), base, nil, assessLast)
	if control == nil {
		return err
	}
	if control.Run.Status == reports.Inconclusive {
		return t.Found(control)
	}
	faults, number := sets{seed: base.Spec.Seed}, 0
	kind := explore.Kind{
		Rules: explore.Rules{
			Time: max(1, m.Time), Least: explore.FewestVerdicts, Order: explore.AsProposed, Brief: true, MostCandidates: mostCandidates,
			Shrink: explore.Quorum{Runs: 1, Hits: 1, Alone: true}, Confirm: explore.Quorum{Runs: 10, Hits: 1, Alone: true},
		},
		Room: func() int { return runtime.GOMAXPROCS(0) }, Assess: assessLast,
		Next: func(explore.Moment) (explore.Case, bool) {
			c, set := base, faults.at(number)
			if set == nil || !m.Combine && number >= m.Singles {
				return c, false
			}
			c.Scenario, c.Data = run.WithFaults(c.Scenario, set...), len(set)
			number++
			return c, true
		},
		Learn: func(t *explore.Trial) {
			if added, ok := t.Data.(int); ok && t.Fate != explore.Dropped {
				m.add(t.Run, added)
			}
		},
	}
	if control.Run.Status == reports.Pass {
		faults.singles = singleFaults(base.Scenario, ofOperations(wire.Recorded(control.Run.History)), wanted(kinds, stage.Durable(control.Run.History)))
		explore.Spread(faults.singles, base.Spec.Seed, theme)
		m.Singles, m.Pairs = len(faults.singles), faults.pairs()
		kind.Smaller, kind.Standalone = passes, standalone
	}
	kind.Played = []*explore.Trial{control}
	outcome, err := t.Search(ctx, kind)
	if m.Stopped = outcome.Stopped; len(m.Judged) == 0 && len(outcome.Findings) == 0 {
		t.Result.Doubts = append(t.Result.Doubts, m.Covered())
	}
	return err
}

// wanted returns which kinds of faults to try. Unless some are chosen, those are the faults on
// clients, and restarts of servers that lose nothing.
func wanted(chosen []run.Weighted, durable bool) func(nemesis.Kind, wire.Message) bool {
	return func(k nemesis.Kind, _ wire.Message) bool {
		if len(chosen) > 0 {
			return slices.ContainsFunc(chosen, func(w run.Weighted) bool { return w.Kind == k.Name })
		}
		return !k.AtMessage.OnServer || k.RestartsServers && durable
	}
}

// add counts a run. faults is the number of faults that the search added to its scenario.
func (m *Simulation) add(r *reports.Run, faults int) {
	switch {
	case r.Status == reports.Inconclusive:
		m.Inconclusive++
		return
	case r.Status != reports.Pass:
		return
	case faults > 2:
		m.TriedSets++
	case faults == 2:
		m.TriedPairs++
	default:
		m.TriedSingles++
	}
	for _, p := range r.Properties {
		if p.Verdict == checker.Held && !slices.Contains(r.Excused, p.Name) && !slices.Contains(m.Judged, p.Name) {
			m.Judged = append(m.Judged, p.Name)
			slices.Sort(m.Judged)
		}
	}
}

// Covered says which faults were tried without a violation.
func (m *Simulation) Covered() string {
	tried := []string{share(m.TriedSingles, m.Singles) + " single faults"}
	if m.TriedPairs > 0 {
		tried = append(tried, share(m.TriedPairs, m.Pairs)+" pairs")
	}
	if m.TriedSets > 0 {
		tried = append(tried, fmt.Sprintf("%d larger sets", m.TriedSets))
	}
	text := strings.Join(tried, ", ") + ": no property could be judged"
	if len(m.Judged) > 0 {
		text = fmt.Sprintf("%s: no violation of %s", strings.Join(tried, ", "), strings.Join(m.Judged, ", "))
	}
	if m.Inconclusive > 0 {
		text += fmt.Sprintf("; %s proved nothing", reports.Counted(m.Inconclusive, "more run"))
	}
	if m.Stopped > 0 {
		text += fmt.Sprintf("; %s could not end in virtual time, because a goroutine waited for a mutex", reports.Counted(m.Stopped, "more run"))
	}
	return text
}

// share returns "3 of 5" or "all 5".
func share(tried, all int) string {
	if tried == all {
		return fmt.Sprintf("all %d", all)
	}
	return fmt.Sprintf("%d of %d", tried, all)
}
