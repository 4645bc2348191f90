package normalize

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Counters returns the rows in which a request has done nothing but raise a number by one.
func (f *Filter) Counters(s State) Changes {
	return slices.DeleteFunc(slices.Clone(s.Changes), func(c contents.Change) bool {
		if f.does(c, "", increments) {
			return rise(c, contents.ValueColumn) != 1
		}
		raised := false
		for name, value := range valuesOf(c) {
			if rise(c, name) == 1 && f.does(c, name, moves) {
				raised = true
			} else if !isKey(c, name) && !s.isPresent(value) && !f.isLock(c, name) && !(isUpdate(c) && f.locked[asCalled(c.Table, "")]) {
				return true
			}
		}
		return !raised
	})
}

// LearnCounter compares a run with one in which a counter began elsewhere. The values that have moved with the
// counter are generated, if they name a new row or guard a write. A key that hands out such values may skip some.
func (f *Filter) LearnCounter(once, shifted State, counter contents.Change) (isSource bool) {
	f.update()
	followers := func(s State) State {
		return s.With(slices.DeleteFunc(slices.Clone(s.Changes), func(c contents.Change) bool { return SameRow(c, counter) })...)
	}
	before := f.Rows(followers(once))
	differences := servicelog.Compare(before, f.Rows(followers(shifted)))
	if slices.ContainsFunc(differences, func(d servicelog.Difference) bool { return len(d.Now) != len(d.Serial) }) {
		return false // it counts toward a limit
	}
	for _, d := range differences {
		for _, name := range d.Columns() {
			if old, was := d.Missing[0].Was[name]; was && isNumber(old) && !f.does(contents.Change{Table: d.Table}, name, tests) {
				return false // that column is a copy of an amount
			}
			step := rise(contents.Change{Old: d.Missing[0].Values, New: d.Extra[0].Values}, name)
			if isNumber(d.Missing[0].Values[name]) && step != 1 {
				return false // that column is an amount, such as the count times a price
			}
		}
	}
	if differences != nil {
		f.Learn(followers(once), followers(shifted), true)
		f.sources[counter.Table] = placeOf(counter).isKey
	}
	return differences != nil
}

// LearnTokens finds the fencing tokens in rows, given the state after n requests. A request draws such a token by
// raising it, and either takes a lock with the same call, or makes a later write depend on it.
func (f *Filter) LearnTokens(calls servicelog.Calls, s State, n int) {
	drawn := map[string]bool{}
	for _, c := range s.Changes {
		for name := range valuesOf(c) {
			withLock := slices.ContainsFunc(calls.With(servicelog.Locks), func(lock *servicelog.Call) bool {
				return !lock.UntilCommit && slices.Contains(lock.Moved, name) && slices.Contains(lock.Written, asCalled(c.Table, "").table)
			})
			if rise(c, name) == n && !isKey(c, name) && f.does(c, name, moves) && (withLock || f.does(c, name, checks)) {
				f.tokens[columnOf(c, name)], drawn[c.New[name]] = true, true
			}
		}
	}
	for _, c := range s.Changes { // the data keeps the latest token, to refuse older ones
		for name, value := range valuesOf(c) {
			if drawn[value] && isUpdate(c) && !isKey(c, name) && f.does(c, name, tests) && !f.does(c, name, moves) {
				f.tokens[columnOf(c, name)] = true
			}
		}
	}
}
