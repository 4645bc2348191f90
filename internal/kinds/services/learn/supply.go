package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// MayUseUp reports whether repeats of the model's only request may run out of something, such as seats or a quota.
// That needs a sign of progress in the second request: a result or an older row that differs from the first request.
// A statement that counts in the server may hide its progress, as SELECT count(*) >= 3 does, and so may a trigger.
func (m *Model) MayUseUp() bool {
	profile := m.Requests[0]
	second, isKnown := profile.After[0]
	if !isKnown {
		return true
	}
	if m.Serials.firstView(0, 0).Answers[1].Outcome != servicelog.Done { // the recorded data has the last unit already
		return false
	}
	calls := profile.Calls()
	mayProgress := func(c *servicelog.Call) bool {
		again := second.Calls.At(c.Place())
		hasSameResult := again != nil && c.Result != 0 && again.Result == c.Result
		return !hasSameResult || m.mayCountUnseen(c, calls)
	}
	return slices.ContainsFunc(calls, mayProgress) || !onlyAddsTo(m.Serials.Rows(0), m.Serials.Rows(0, 0))
}

// mayCountUnseen reports whether c may depend on how often the writes among calls have happened, although its result stays the same.
func (m *Model) mayCountUnseen(c *servicelog.Call, calls servicelog.Calls) bool {
	hidesLogic := func(name string) bool {
		table := m.Tables.Find(name)
		isView := table.Unique == nil && !c.Does.Any(fact.Writes) // MySQL lists the columns of a view too
		return table.Triggers || isView
	}
	if c.Does.Any(fact.Unknown) || (c.IsSQL() && slices.ContainsFunc(c.Objects, hidesLogic)) {
		return true
	}
	affectsCall := func(write *servicelog.Call) bool { return write.Affects(c) }
	return c.Does.Any(fact.Reduces|fact.Subquery) && slices.ContainsFunc(calls.With(servicelog.Writes), affectsCall)
}

// onlyAddsTo reports whether twice has the rows of once, and further rows that are all new.
func onlyAddsTo(once, twice []servicelog.Row) bool {
	isAdded := func(r servicelog.Row) bool { return r.Change == servicelog.Added }
	for _, d := range servicelog.CompareExactly(withoutTouches(once), withoutTouches(twice)) {
		if len(d.Missing) > 0 || len(slices.DeleteFunc(slices.Clone(d.Extra), isAdded)) > 0 {
			return false
		}
	}
	return true
}
