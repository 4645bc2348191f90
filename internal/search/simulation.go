package search

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/reports"
)

// Simulation is a search in virtual time.
type Simulation struct {
	// Case is what to run. Its Spec.Faults are the kinds of faults to try; none means those that a
	// correct lock tolerates.
	batch.Case
	Serve   stage.Serve // the client; nil means the backend's own
	Out     string      // parent of the folder of a run that does not pass
	Command string      // repeats the search; "" means that lockcheck replay repeats the run
	Time    time.Duration
	Combine bool // after the single faults, try pairs and larger sets
}

// Exploration is the result of a simulation.
type Exploration struct {
	// Finding is the case that did not pass. If all did, it has the first run.
	Finding

	Singles, TriedSingles int      // numbers of single faults: one for each message and kind
	Pairs, TriedPairs     int      // numbers of pairs of single faults
	TriedSets             int      // number of larger sets
	Inconclusive          int      // number of other runs, which proved nothing
	Stopped               int      // number of runs that could not end, because virtual time stood still
	Judged                []string // properties that were judged under a fault, and were not violated
}

// Run first runs the scenario as it is. Then it runs it once for each message and each kind of
// fault that can begin there. It stops at the first violation or error. It removes the faults
// that a violation does not need, and repeats the run to see how often the violation returns.
func (m Simulation) Run(ctx context.Context) (e Exploration, err error) {
	kinds := m.Spec.Faults
	m.Spec = m.Spec.Virtual()
	m.Spec.Faults = nil
	s := search{
		plan: batch.Plan{
			Parallel: runtime.GOMAXPROCS(0), Serve: m.Serve, Out: m.Out, Command: func(batch.Case) string { return m.Command },
		},
		until: time.Now().Add(m.Time), least: fewestTrials, errorsFail: true, confirmBy: Rule{Runs: 10, Hits: 1, Within: 10},
	}
	faults := sets{seed: m.Spec.Seed}
	control := s.plan
	control.Cases, control.Repeat, control.Expect = []batch.Case{m.Case}, 1, batch.Gate{}
	control.Keep = []reports.Status{reports.Violation, reports.Error, reports.Inconclusive}
	_, err = control.Run(context.WithoutCancel(ctx), func(c batch.Case, r *reports.Run, _ batch.Judgement) {
		e.Finding = *newFinding(c, r)
		faults.singles = singleFaults(c.Scenario, ofOperations(wire.Recorded(r.History)), wanted(kinds, stage.Durable(r.History)))
	})
	if err != nil {
		return e, err
	}
	if e.Run.Status != reports.Pass {
		err = s.reduce(ctx, &e.Finding)
		return e, err
	}
	shuffle(faults.singles, m.Spec.Seed)
	e.Singles, e.Pairs = len(faults.singles), faults.pairs()
	s.plan.Keep, s.shrinkBy = []reports.Status{reports.Violation, reports.Error}, Rule{Runs: 1, Hits: 1, Within: 1}
	s.plan.NoMessages = true // the run that confirms a violation has them
	s.next = func(number int) (batch.Case, bool) {
		c, set := m.Case, faults.at(number)
		c.Scenario = run.WithFaults(c.Scenario, set...)
		return c, set != nil && (m.Combine || number < e.Singles)
	}
	s.tried = func(t trial) { e.add(t.run, len(t.Scenario.Messages)-len(m.Scenario.Messages)) }
	err = s.run(ctx)
	e.Stopped = s.stopped
	if len(s.findings) > 0 {
		e.Finding = *s.findings[0]
	}
	return e, err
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
func (e *Exploration) add(r *reports.Run, faults int) {
	switch {
	case r.Status == reports.Inconclusive:
		e.Inconclusive++
		return
	case r.Status != reports.Pass:
		return
	case faults > 2:
		e.TriedSets++
	case faults == 2:
		e.TriedPairs++
	default:
		e.TriedSingles++
	}
	for _, p := range r.Properties {
		if p.Verdict == checker.Held && !slices.Contains(r.Excused, p.Name) && !slices.Contains(e.Judged, p.Name) {
			e.Judged = append(e.Judged, p.Name)
			slices.Sort(e.Judged)
		}
	}
}

// Covered says which faults were tried without a violation.
func (e Exploration) Covered() string {
	tried := []string{share(e.TriedSingles, e.Singles) + " single faults"}
	if e.TriedPairs > 0 {
		tried = append(tried, share(e.TriedPairs, e.Pairs)+" pairs")
	}
	if e.TriedSets > 0 {
		tried = append(tried, fmt.Sprintf("%d larger sets", e.TriedSets))
	}
	text := strings.Join(tried, ", ") + ": no property could be judged"
	if len(e.Judged) > 0 {
		text = fmt.Sprintf("%s: no violation of %s", strings.Join(tried, ", "), strings.Join(e.Judged, ", "))
	}
	if e.Inconclusive > 0 {
		text += fmt.Sprintf("; %s proved nothing", reports.Counted(e.Inconclusive, "more run"))
	}
	if e.Stopped > 0 {
		text += fmt.Sprintf("; %s could not end in virtual time, because a goroutine waited for a mutex", reports.Counted(e.Stopped, "more run"))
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
