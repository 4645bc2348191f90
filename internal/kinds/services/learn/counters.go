package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Shifted is a request alone, after a counter has been moved from where it usually begins.
type Shifted struct {
	Run
	Counter contents.Change
}

// learnCounters compares a run with those in which a counter began elsewhere.
func (m *Model) learnCounters(once Run, all []Shifted) {
	for _, shifted := range all {
		if !m.Filter.LearnCounter(once.State, shifted.State, shifted.Counter) {
			continue
		}
		for _, c := range m.Interpret(shifted.Calls).With(servicelog.Writes) {
			if c.Counter == shifted.Counter.Table && len(c.Objects) == 1 {
				m.roles.learn(shifted.Calls, c, servicelog.Counts, 0)
			}
		}
	}
}

// learnTokens finds the fencing tokens in the rows that a request changes.
func (m *Model) learnTokens(i int) {
	if twice := m.Serial(i, i); twice.Requests != nil {
		m.Filter.LearnTokens(m.Interpret(m.Serial(i).Calls), twice.State, len(twice.Requests))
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
