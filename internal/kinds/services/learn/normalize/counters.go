package normalize

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file recognizes counters that hand out generated values, such as invoice numbers.

// Counters returns the rows of s in which a request has done nothing but raise a number by one.
func (f *Filter) Counters(s State) Changes {
	return slices.DeleteFunc(slices.Clone(s.Changes), func(c contents.Change) bool { return !f.isCounter(s, c) })
}

// isCounter reports whether c raises a number by one. Besides that, c may only write the present time or a lock,
// unless c updates a table that has lock columns.
func (f *Filter) isCounter(s State, c contents.Change) bool {
	if f.does(c, "", increments) {
		return rise(c, contents.ValueColumn) == 1
	}
	updatesLockedRow := isUpdate(c) && f.locked[asCalled(c.Table, "")]
	raised := false
	for name, value := range valuesOf(c) {
		if rise(c, name) == 1 && f.does(c, name, moves) {
			raised = true
			continue
		}
		isData := !isKey(c, name) && !s.isPresent(value) && !f.isLock(c, name)
		if isData && !updatesLockedRow {
			return false
		}
	}
	return raised
}

// LearnCounter reports whether counter hands out ids or tokens. once and shifted are the ends of two runs of one request;
// in shifted, the counter started elsewhere. The values that the counter hands out are generated from then on.
// If such a counter is a key, the key itself no longer counts, because a request may skip numbers.
func (f *Filter) LearnCounter(once, shifted State, counter contents.Change) (isSource bool) {
	f.update()
	once = once.withoutRow(counter)
	shifted = shifted.withoutRow(counter)
	differences := servicelog.Compare(f.Rows(once), f.Rows(shifted))
	if differences == nil {
		return false
	}
	if slices.ContainsFunc(differences, changesRowCount) {
		return false // the counter enforces a limit
	}
	if slices.ContainsFunc(differences, f.changesAmount) {
		return false
	}
	f.Learn(once, shifted, true)
	f.sources[counter.Table] = placeOf(counter).isKey
	return true
}

func changesRowCount(d servicelog.Difference) bool { return len(d.Now) != len(d.Serial) }

// changesAmount reports whether d, which the shift of a counter has caused, is in an amount and not in an id or a token.
func (u uses) changesAmount(d servicelog.Difference) bool {
	for _, name := range d.Columns() {
		before := d.Missing[0]
		if isNumber(before.Was[name]) && !u.does(contents.Change{Table: d.Table}, name, tests) {
			return true // the column mirrors the count and guards no write, such as posts.likes
		}
		step := rise(contents.Change{Old: before.Values, New: d.Extra[0].Values}, name)
		if isNumber(before.Values[name]) && step != 1 {
			return true // the column is computed from the count, such as the count times a price
		}
	}
	return false
}
