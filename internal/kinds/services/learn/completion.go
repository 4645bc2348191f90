package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Covers reports whether calls include a successful reply to each write and commit in alone, the calls of an
// undisturbed request. It tests multiset inclusion by command: one INSERT does not cover two.
func Covers(calls, alone servicelog.Calls) bool {
	missing := map[string]int{}
	for _, c := range alone.With(servicelog.Writes, servicelog.Commits) {
		missing[c.Command]++
	}
	for _, c := range calls.With(servicelog.Writes, servicelog.Commits) {
		if c.Answered != 0 && !c.Lost {
			missing[c.Command]--
		}
	}
	for _, n := range missing {
		if n > 0 {
			return false
		}
	}
	return true
}

// IsCompletedBy reports whether calls make all writes that the request makes alone. A write without effect counts only
// if it has no effect alone either. A request that never writes must have taken a lock.
func (p Profile) IsCompletedBy(calls servicelog.Calls) bool {
	alone := p.Calls()
	if alone == nil {
		return true
	}
	effective := calls.Where(func(c *servicelog.Call) bool {
		isAlike := func(usual *servicelog.Call) bool { return usual.Command == c.Command && usual.Gist() == c.Gist() }
		return !c.HadNoEffect() || slices.ContainsFunc(alone, isAlike)
	})
	if !Covers(effective, alone) {
		return false
	}
	return len(alone.With(servicelog.Writes)) > 0 || len(calls.With(servicelog.Locks)) > 0
}

// Worked reports whether r has succeeded and left an effect in changes. A request that only reads needs no effect.
func (m *Model) Worked(r Request, changes normalize.Changes) bool {
	return r.Outcome == servicelog.Done && (m.Filter.Counts(changes...) || len(m.Serials.Rows(r.Index)) == 0)
}
