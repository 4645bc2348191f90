package verdict

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// Crashes describes the clients of a run that ended when they should not. It leaves out a crash that
// counts as the run's violation. The run must still have its history.
func Crashes(r *reports.Run) []string { return read(r.History).otherCrashes(r) }

// deaths describes the clients that ended before they were closed. A crash fails the run. An
// exit does not: the client declared it, or somebody else may have caused it.
func (f *facts) deaths() (crashes []crash, exits []string) {
	if f.clients == nil {
		return nil, nil // the run has already failed with the same error
	}
	for i, e := range f.ended {
		name := e.Targets()[0]
		// The clients of a process end together, each with the same error.
		sameProcess := func(other history.Event) bool {
			return other.Error == e.Error && f.startOf(name, other.Time) == f.startOf(name, e.Time)
		}
		if slices.ContainsFunc(f.ended[:i], sameProcess) {
			continue
		}
		lost := slices.ContainsFunc(f.ended[i:], func(other history.Event) bool {
			return sameProcess(other) && f.mayHaveLostLock(other.Targets()[0], other.Time)
		})
		killed := func(x Fault) bool {
			inItsLife := f.startOf(name, e.Time) < x.From && x.From < e.Time
			return x.mayKill && inItsLife && slices.Contains(x.On, name)
		}
		switch declared := f.can(name, client.CanExit); {
		case slices.ContainsFunc(f.faults, killed), f.failedToStart(name, e.Time):
		case f.Outsiders:
			exits = append(exits, e.Error)
		case declared && lost:
			exits = append(exits, e.Error+`, which its capability "exits" allows`)
		case declared:
			crashes = append(crashes, crash{Event: e, advice: `. It declares "exits", but had not lost a lock`})
		default:
			crashes = append(crashes, f.examine(e, lost))
		}
	}
	return crashes, exits
}

// failedToStart reports whether a process that ended at t was the successor of one that a story had shut
// down, and had not answered "open" yet. The story decides whether it may fail so.
func (f *facts) failedToStart(name string, t int64) bool {
	return f.Moves && slices.ContainsFunc(f.closings, func(e history.Event) bool {
		shutdown := e.F == history.Close && e.Until == 0 && e.Error == ""
		sinceStart := f.startOf(name, t) < e.Time && e.Time < t
		return shutdown && sinceStart && slices.Contains(e.Targets(), name)
	})
}

// startOf returns when the process that a client was at t had started again, or -1 for its first one.
func (f *facts) startOf(name string, t int64) int64 {
	for _, e := range slices.Backward(f.closings) {
		if e.F == record.StartedEvent && e.Time < t && slices.Contains(e.Targets(), name) {
			return e.Time
		}
	}
	return -1
}

// mayHaveLostLock reports whether a client had reason to believe at t that it had lost a lock:
// during its last grant of that lock, a fault disturbed it or most of a lease passed.
func (f *facts) mayHaveLostLock(name string, t int64) bool {
	seen := map[int32]bool{}
	start := f.startOf(name, t)
	harmful := *f // a message that is overtaken costs no lock, unless that takes long
	harmful.faults = slices.DeleteFunc(slices.Clone(f.faults), func(x Fault) bool { return x.Kind == record.Overtaking })
	for _, s := range slices.Backward(f.sections) {
		ofThisProcess := s.client == name && start <= s.grant.Call && s.grant.Call <= t
		if !ofThisProcess || seen[s.grant.Key] {
			continue
		}
		seen[s.grant.Key] = true
		end := t
		if n := len(s.ops); n > 0 && s.ops[n-1].Kind == history.KindRelease {
			end = min(t, s.ops[n-1].Ret)
		}
		if harmful.exposed(name, s.grant.Call, end) || end-s.confirmation(end).Call >= f.lease/2 {
			return true
		}
	}
	return false
}
