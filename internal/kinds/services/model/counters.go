package model

import (
	"slices"
	"strconv"

	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Shifted is a request alone, after a counter has been moved from where it usually begins.
type Shifted struct {
	Run
	Counter string // its table
}

// CountersIn returns the keys that a run has incremented by one.
func CountersIn(run Run) outcome.Changes {
	return slices.DeleteFunc(slices.Clone(run.Changes), func(c contents.Change) bool {
		old, _ := strconv.Atoi(c.Old[contents.ValueColumn]) // a missing key counts as 0
		return c.New[contents.ValueColumn] != strconv.Itoa(old+1) ||
			!slices.ContainsFunc(run.Calls, func(call *servicelog.Call) bool { return call.Counter == c.Table && !call.Background })
	})
}

// learnCounter compares a run with one in which a counter began elsewhere. If that has changed other
// values, the key hands out tokens or ids, and neither it nor those values count.
func (m *Model) learnCounter(once Run, shifted Shifted) {
	others := slices.DeleteFunc(slices.Clone(shifted.Changes), func(c contents.Change) bool { return c.Table == shifted.Counter })
	if learnt, _ := m.Filter.Learn(once.Changes, others); !learnt {
		return
	}
	m.Filter.SkipCounter(shifted.Counter)
	for _, c := range m.Interpret(shifted.Calls).With(servicelog.Writes) {
		if c.Counter == shifted.Counter && len(c.Objects) == 1 {
			m.roles.learn(shifted.Calls, c, servicelog.Counts, 0)
		}
	}
}

// Unreleased returns a function that reports whether a change is a key that one of some calls has locked, and that will soon expire.
func (m *Model) Unreleased(calls servicelog.Calls) func(contents.Change) bool {
	locks := m.Interpret(calls).With(servicelog.Locks)
	return func(c contents.Change) bool {
		return c.Left > 0 && c.Left < m.LongestLease() && slices.ContainsFunc(locks, func(lock *servicelog.Call) bool { return slices.Contains(lock.Objects, c.Table) })
	}
}

// learnLeases takes the keys that a run has locked and left to expire for leases.
func (m *Model) learnLeases(run Run) {
	unreleased := m.Unreleased(run.Calls)
	for _, c := range run.Changes {
		if unreleased(c) {
			m.Filter.LearnLease(c)
		}
	}
}
