package rows

import (
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Use has the rows that one request is about.
type Use struct {
	*routes.Request
	Updates  []Update // of existing rows, including deletions
	Inserted []*Row   // these rows are not in the index
	Names    []Name
	// Subjects has the existing rows that the request changes or names, and then the ancestors of those and of its new rows.
	Subjects []*Row
}

// Update is the change of an existing row.
type Update struct {
	Row      *Row
	Old, New contents.Row // New is nil for a deletion
}

// Columns returns the sorted columns whose values differ. It returns nil for a deletion.
func (u Update) Columns() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(u.New)) {
		if old, had := u.Old[name]; !had || old != u.New[name] {
			names = append(names, name)
		}
	}
	return names
}

// Use returns the rows of a recorded request that has an operation.
func (x *Index) Use(r *routes.Request) *Use {
	const mostChanges = 50
	if u := x.uses[r]; u != nil {
		return u
	}
	u := &Use{Request: r}
	x.uses[r] = u
	changes := x.ownChanges(r)
	for _, c := range changes[:min(len(changes), mostChanges)] {
		if c.Old == nil {
			u.Inserted = append(u.Inserted, x.newRow(c, c.New, r.Index))
		} else if len(c.Key) > 0 {
			row := x.changedRow(c, r)
			u.Updates = append(u.Updates, Update{Row: row, Old: c.Old, New: c.New})
			u.Subjects = appendNew(u.Subjects, row)
		}
	}
	ancestors := x.ancestorsOfAll(slices.Concat(u.Subjects, u.Inserted), u)
	u.Names = x.findNames(u, ancestors)
	for _, name := range u.Names {
		if !name.Doubtful {
			u.Subjects = appendNew(u.Subjects, name.Row)
		}
	}
	u.Subjects = appendNew(u.Subjects, slices.Concat(ancestors, x.ancestorsOfAll(u.Subjects, u))...)
	return u
}

// ownChanges prefers the changes of a replay, because the recorded ones include what the tests have written themselves.
func (x *Index) ownChanges(r *routes.Request) (changes []contents.Change) {
	if r.Replayed != nil {
		return r.Replayed
	}
	for _, c := range r.Changes() {
		table := x.catalog.Table(c.Table)
		if r.MayInsert(table) || (c.Old != nil && r.Operation.Writes(table)) {
			changes = append(changes, c.Change)
		}
	}
	return changes
}

// ancestorsOfAll leaves out the rows that the request of u has inserted itself.
func (x *Index) ancestorsOfAll(rows []*Row, u *Use) (all []*Row) {
	for _, row := range rows {
		all = appendNew(all, x.Ancestors(row, u.Request)...)
	}
	return slices.DeleteFunc(all, u.inserts)
}

// Created reports whether the request has inserted a row of the index.
func (u *Use) Created(row *Row) bool { return row.born == u.Index && u.MayInsert(row.Table) }

// inserts reports whether the request or its replay has inserted a row with the key of row.
func (u *Use) inserts(row *Row) bool {
	return row.born == u.Index || slices.ContainsFunc(u.Inserted, row.HasKeyOf)
}

// In returns the subjects in one table.
func (u *Use) In(table string) []*Row {
	return slices.DeleteFunc(slices.Clone(u.Subjects), func(row *Row) bool { return row.Table != table })
}

// UpdateIn returns the first update of a row in a table.
func (u *Use) UpdateIn(table string) (_ Update, found bool) {
	for _, update := range u.Updates {
		if update.Row.Table == table {
			return update, true
		}
	}
	return Update{}, false
}

// UpdatesRow reports whether the request changes or deletes a row.
func (u *Use) UpdatesRow(row *Row) bool {
	return slices.ContainsFunc(u.Updates, func(update Update) bool { return update.Row == row })
}

// NamesRowIn reports whether a field certainly names a row in a table.
func (u *Use) NamesRowIn(table string) bool {
	return slices.ContainsFunc(u.Names, func(n Name) bool { return n.Row.Table == table && !n.Doubtful })
}
