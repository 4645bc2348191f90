// Package schema describes the keys of SQL tables, so that a repair can name the index or the row that fits.
package schema

import (
	"slices"
	"strings"
)

// Table is a table. Its names are spelt as a statement must spell them, such as "userId" with its quotes.
type Table struct {
	Name    string      `json:"name"`
	Columns []string    `json:"columns"`
	Unique  [][]string  `json:"unique,omitempty"` // the columns or expressions of each unique index, the primary key first
	Parents []Reference `json:"parents,omitempty"`
	// Triggers means that a write to the table may run code of the application in the server.
	Triggers bool `json:"triggers,omitempty"`
}

// Reference is a foreign key of one column.
type Reference struct {
	Column string `json:"column"`
	Table  string `json:"table"`
	Key    string `json:"key"` // the column of that table
}

// Index is a unique index that a table does not have yet.
type Index struct {
	Table     string
	Keys      []string // columns or expressions
	Condition string   // of a partial index, or ""
}

// String returns the index in the words of PostgreSQL, such as: users (lower(email)) WHERE deleted IS NULL.
func (i Index) String() string {
	text := i.Table + " (" + strings.Join(i.Keys, ", ") + ")"
	if i.Condition == "" {
		return text
	}
	return text + " WHERE " + i.Condition
}

// Same reports whether two spellings name the same table or column. It disregards quotes, case and the schema.
func Same(a, b string) bool { return a == b || Fold(a) == Fold(b) }

// Fold returns the spelling in which names of SQL are compared: `public."Accounts"` becomes accounts.
func Fold(name string) string {
	unqualified := name[strings.LastIndex(name, ".")+1:]
	return strings.ToLower(strings.Trim(unqualified, `"`))
}

// Column returns the table's spelling of a column, or "" if the table has no such column.
func (t Table) Column(name string) string {
	if i := slices.IndexFunc(t.Columns, func(column string) bool { return Same(column, name) }); i >= 0 {
		return t.Columns[i]
	}
	return ""
}

// RefersTo reports whether the table has a foreign key to another one.
func (t Table) RefersTo(parent string) bool {
	return slices.ContainsFunc(t.Parents, func(r Reference) bool { return Same(r.Table, parent) })
}

// Tables is a list of tables.
type Tables []Table

// Find returns a table. An unknown table has only its name.
func (all Tables) Find(name string) Table {
	if i := slices.IndexFunc(all, func(t Table) bool { return Same(t.Name, name) }); i >= 0 {
		return all[i]
	}
	return Table{Name: name}
}

// Only returns the tables with some names.
func (all Tables) Only(names []string) Tables {
	return slices.DeleteFunc(slices.Clone(all), func(t Table) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return Same(t.Name, name) })
	})
}
