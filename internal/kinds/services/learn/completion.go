package learn

import (
	"slices"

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

// Worked reports whether the only request of run has succeeded and left an effect. A request that only reads needs no effect.
func (m *Model) Worked(run Run) bool {
	r := run.Requests[0]
	usual := m.Serials.Rows(r.Index)
	if m.Answers.IsUnusual(r) { // its body may only have changed with the clock, so the data decides
		return len(usual) > 0 && differenceOfRows(usual, m.Serials.undisturbedView(run).Rows) == ""
	}
	return r.Outcome == servicelog.Done && (m.Filter.Counts(run.Changes...) || len(usual) == 0)
}
