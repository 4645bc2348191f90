package run

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Exploration is the result of Explore.
type Exploration struct {
	// Run is the run with a violation or an error. If there is none, it is the run without
	// faults.
	Run *reports.Run
	// Scenario is the scenario of Run. If a violation needs faults at messages, the scenario
	// contains as few of them as possible, and its source is the scenario file in the run's
	// folder.
	Scenario *scenarios.Scenario
	// A run with a violation was repeated Runs times, and Returned of them showed it again.
	Returned, Runs int

	Singles, TriedSingles int      // numbers of single faults: one for each message and kind
	Pairs, TriedPairs     int      // numbers of pairs of single faults
	TriedSets             int      // number of larger sets
	Inconclusive          int      // number of other runs, which proved nothing
	Stopped               int      // number of runs that could not end, because virtual time stood still
	Judged                []string // properties that were judged under a fault, and were not violated
}

// Covered says which faults were tried without a violation.
func (e Exploration) Covered() string {
	count := func(tried, all int) string {
		if tried == all {
			return fmt.Sprintf("all %d", all)
		}
		return fmt.Sprintf("%d of %d", tried, all)
	}
	tried := []string{count(e.TriedSingles, e.Singles) + " single faults"}
	if e.TriedPairs > 0 {
		tried = append(tried, count(e.TriedPairs, e.Pairs)+" pairs")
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

// Explore first runs a scenario as it is. Then it runs the scenario once for each message
// and each kind of fault that can begin there, or only for the kinds in s.Faults. If more is
// true, it continues with pairs of these faults, and then with larger sets at random. It stops
// at the first violation or error, or when ctx ends. It removes the faults that a
// violation does not need, and repeats the run to see how often the violation returns.
func (s *Simulation) Explore(ctx context.Context, sc *scenarios.Scenario, more bool) (Exploration, error) {
	first, err := s.run(sc)
	if err != nil {
		return Exploration{Run: first.Run, Scenario: sc}, err
	}
	if first.Status != reports.Pass {
		e := Exploration{Run: first.Run, Scenario: sc}
		return e, s.confirm(&e, first)
	}
	e := newExploration(sc, first, s.Spec, more)
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			// On a busy machine, the first run may have taken all the time. Try some faults anyway.
			for tried := false; !tried || ctx.Err() == nil; tried = true {
				at, faults := e.next()
				if faults == nil {
					return
				}
				r, err := s.run(disturbed(sc, faults))
				e.add(at, faults, r, err)
			}
		})
	}
	workers.Wait()
	if e.failed == nil || e.err != nil {
		return e.Exploration, e.err
	}
	return e.Exploration, s.reduce(&e.Exploration, *e.failed)
}

// disturbed returns a scenario with more faults at messages. They are missing in its source.
func disturbed(sc *scenarios.Scenario, faults []scenarios.MessageFault) *scenarios.Scenario {
	d := *sc
	d.Messages = slices.Concat(sc.Messages, faults)
	return &d
}

// singleFaults returns a fault of each kind for each message of an operation. If no kinds are
// chosen, it returns those that a correct lock tolerates.
func singleFaults(sc *scenarios.Scenario, chosen []Weighted, messages []scenarios.Message) []scenarios.MessageFault {
	kinds := slices.DeleteFunc(slices.Clone(messageFaults), func(kind string) bool {
		return kind == killClient && sc.Workload == nil || // the steps of a scenario need all clients
			len(chosen) == 0 && slices.Contains(serverFaults, kind) ||
			len(chosen) > 0 && !slices.ContainsFunc(chosen, func(w Weighted) bool { return w.Kind == kind })
	})
	var all []scenarios.MessageFault
	for _, m := range messages {
		if !slices.Contains(scenarios.Operations(), m.Do) {
			continue // the client connects or disconnects
		}
		for _, kind := range kinds {
			all = append(all, scenarios.MessageFault{Fault: kind, Message: m})
		}
	}
	return all
}

// exploration collects the results of the workers that explore a scenario. It numbers the
// sets of faults to try: first the singles, then the pairs, then larger sets without end.
type exploration struct {
	seed    int64
	singles []scenarios.MessageFault

	mu    sync.Mutex
	begun int // number of sets whose runs have begun
	end   int // sets from this number on are not tried, because nobody asked for them or an earlier set failed
	Exploration
	failed *outcome // the run that ended the exploration, if any
	err    error
}

// largestSet is the largest number of faults in a run.
const largestSet = 5

// newExploration returns an exploration that continues from a first run.
func newExploration(sc *scenarios.Scenario, first outcome, spec Spec, more bool) *exploration {
	singles := singleFaults(sc, spec.Faults, first.messages)
	if first.durable && len(spec.Faults) == 0 {
		singles = append(singles, singleFaults(sc, []Weighted{{Kind: restartServer}}, first.messages)...)
	}
	n := len(singles)
	rng := rand.New(rand.NewPCG(uint64(spec.Seed), 0))
	rng.Shuffle(n, func(i, j int) { singles[i], singles[j] = singles[j], singles[i] })
	e := &exploration{Exploration: Exploration{Run: first.Run, Scenario: sc, Singles: n, Pairs: n * (n - 1) / 2}, seed: spec.Seed, singles: singles}
	if e.end = n; more {
		e.end = math.MaxInt
	}
	return e
}

// next returns the next faults to try and their number, or nil if there are none.
func (e *exploration) next() (at int, faults []scenarios.MessageFault) {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := len(e.singles)
	if e.begun >= e.end || e.begun >= n+e.Pairs && n < largestSet {
		return 0, nil
	}
	at = e.begun
	e.begun++
	if at < n {
		return at, e.singles[at : at+1]
	}
	if at >= n+e.Pairs {
		rng := rand.New(rand.NewPCG(uint64(e.seed), uint64(at)))
		for _, i := range rng.Perm(n)[:3+rng.IntN(largestSet-2)] {
			faults = append(faults, e.singles[i])
		}
		return at, faults
	}
	// The singles are in random order. Pair neighbours first, then singles at a growing
	// distance, so that early pairs already mix all messages and kinds.
	distance, first := 1, at-n
	for first >= n-distance {
		first -= n - distance
		distance++
	}
	return at, []scenarios.MessageFault{e.singles[first], e.singles[first+distance]}
}

// add adds the result of a run with faults.
func (e *exploration) add(at int, faults []scenarios.MessageFault, r outcome, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if errors.Is(err, bubble.ErrStopped) {
		e.Stopped++
		return
	}
	if err != nil {
		err = fmt.Errorf("with the faults %v: %w", faults, err)
	}
	if err != nil || r.Status == reports.Violation || r.Status == reports.Error {
		if at < e.end { // the lowest number wins, so that the same seed finds the same faults
			e.end, e.failed, e.err = at, &r, err
		}
		return
	}
	switch {
	case r.Status == reports.Inconclusive:
		e.Inconclusive++
		return
	case len(faults) > 2:
		e.TriedSets++
	case len(faults) == 2:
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

// reduce removes the faults that the violation in the last run does not need: faults at messages
// as well as the scenario's own.
func (s *Simulation) reduce(e *Exploration, last outcome) error {
	if last.Status != reports.Violation {
		return s.confirm(e, last)
	}
	edit := func(omitted []string, faults []scenarios.MessageFault, property string) (*scenarios.Scenario, error) {
		return e.Scenario.Edit(scenarios.Edit{
			Comment: fmt.Sprintf("Found in virtual time. Run it with seed %d, because the messages depend on the seed.", s.Seed),
			Fields: map[string]string{
				"backends": s.Backend.Name, "ttl": last.options.TTL.String(), "violates": property, "expect": "", "single_faults": "", "why": "",
			},
			Omit: omitted, Messages: faults,
		})
	}
	faults := last.scenario.Messages
	var omitted []string
	try := func(omit []string, left []scenarios.MessageFault) bool {
		sc, err := edit(omit, left, "")
		if err != nil {
			return false // without these faults, the steps make no sense
		}
		r, err := s.run(sc)
		if err != nil || r.Status != reports.Violation {
			return false
		}
		omitted, faults, last = omit, left, r
		return true
	}
	for _, f := range e.Scenario.Faults() {
		if !f.AtMessage && !slices.Contains(omitted, f.Fault) {
			try(append(slices.Clone(omitted), f.Fault), faults)
		}
	}
	for i := 0; i < len(faults) && len(faults) > 1; {
		if !try(omitted, slices.Delete(slices.Clone(faults), i, i+1)) {
			i++
		}
	}
	smallest, err := edit(omitted, faults, last.Primary().Name)
	if err != nil {
		return err
	}
	e.Scenario, last.scenario.Source = smallest, smallest.Source
	if err := s.confirm(e, last); err != nil {
		return err
	}
	smallest.File = filepath.Join(e.Run.Dir, sourceFile)
	return nil
}

// repetitions is how many times to repeat a run with a violation.
const repetitions = 10

// confirm writes the folder of a run of e.Scenario that did not pass. If the run has a
// violation, confirm repeats it first.
func (s *Simulation) confirm(e *Exploration, last outcome) (err error) {
	if last.Status == reports.Violation {
		for range repetitions {
			e.Runs++
			if r, err := s.run(e.Scenario); err == nil && slices.Contains(r.Violated(), last.Primary().Name) {
				e.Returned++
			}
		}
	}
	e.Run, err = last.keep()
	return err
}

// tolerant returns the scenario for runs with a fault at any moment. Each of its steps may
// fail. It excuses the violations that a correct lock cannot prevent when a client is
// frozen or cut off for longer than a lease.
func tolerant(sc *scenarios.Scenario) *scenarios.Scenario {
	changed := *sc
	changed.Steps = slices.Clone(sc.Steps)
	for i := range changed.Steps {
		changed.Steps[i].MayFail = true
	}
	changed.Excuse = append(slices.Clone(sc.Excuse),
		scenarios.Excuse{
			Properties: []string{checker.Mutex}, Unnoticeable: true,
			Why: "a client that is frozen or cut off cannot notice that its lease ends",
		},
		scenarios.Excuse{
			Properties: []string{checker.Fence, checker.State}, Without: []string{"token"},
			Why: "a resource that gets no token has nothing to compare",
		})
	return &changed
}
