// Package rows learns which rows the recorded requests of an application are about: the rows that a request changes,
// those that its fields name, and their parents. It knows only the rows that have changed during the tests, and those
// to which such rows refer. It touches no process, server or clock.
package rows

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// These limits bound the memory of an index.
const (
	mostRows     = 100_000
	mostPerStep  = 500 // the changes that are read of one request
	longestValue = 100
)

// Row is a row of a table, or a key. An index has one Row for each, so pointers can be compared.
type Row struct {
	Table string // see routes.Catalog.Table
	// Values has the first known value of each column, without long texts. A key also has a column for each of its words.
	Values contents.Row

	key        []string
	born, died int // the indexes of the requests during which the row came and went
}

// ExistsBefore reports whether the data had the row when the tests sent r.
func (row *Row) ExistsBefore(r *routes.Request) bool {
	return row.born < r.Index && r.Index <= row.died
}

// HasKeyOf reports whether two rows have the same table and key, although they may belong to different times.
func (row *Row) HasKeyOf(other *Row) bool {
	return identity(row.Table, row.key, row.Values) == identity(other.Table, other.key, other.Values)
}

// IsOlderThan reports whether the row was inserted before other.
func (row *Row) IsOlderThan(other *Row) bool { return row.born < other.born }

// IsKey reports whether a column is part of the row's primary key.
func (row *Row) IsKey(column string) bool {
	return slices.Contains(row.key, column) || strings.HasPrefix(column, wordColumn)
}

// IsChangedBy reports whether c changes or deletes the row. c must belong to the row's table.
func (row *Row) IsChangedBy(c contents.Change) bool {
	return c.Old != nil && identity("", row.key, row.Values) == identity("", row.key, c.Old)
}

// Index has the rows of a recording.
type Index struct {
	catalog *routes.Catalog
	tables  map[string]schema.Table
	byTable map[string][]*Row // in the order of their first changes
	byKey   map[string][]*Row // by identity; tests that empty their tables use a key again
	count   int

	// These are caches.
	uses     map[*routes.Request]*Use
	byColumn map[column]map[string][]*Row
}

type column struct{ table, name string }

// NewIndex returns the index of a catalog. tables may be empty, and then only values and names show foreign keys.
func NewIndex(catalog *routes.Catalog, tables schema.Tables) *Index {
	x := &Index{
		catalog:  catalog,
		tables:   map[string]schema.Table{},
		byTable:  map[string][]*Row{},
		byKey:    map[string][]*Row{},
		uses:     map[*routes.Request]*Use{},
		byColumn: map[column]map[string][]*Row{},
	}
	for _, t := range tables {
		x.tables[schema.Fold(t.Name)] = t
	}
	for _, r := range catalog.Requests {
		changes := r.Changes()
		for _, c := range changes[:min(len(changes), mostPerStep)] {
			x.add(c.Change, r)
		}
	}
	return x
}

func (x *Index) add(c contents.Change, during *routes.Request) {
	if len(c.Key) == 0 || x.count >= mostRows {
		return
	}
	if c.Old == nil {
		x.insert(x.newRow(c, c.New, during.Index))
		return
	}
	row := x.changedRow(c, during)
	if c.New == nil {
		row.died = during.Index
	} else if x.changesUniqueValue(c) { // the tests may have emptied the table, and given the key to a new row
		row.died = during.Index
		row = x.insert(x.newRow(c, c.New, during.Index))
	}
	for name, value := range c.New {
		if _, known := row.Values[name]; !known && len(value) <= longestValue {
			row.Values[name] = value
		}
	}
}

// changesUniqueValue reports whether an update replaces the value of a column with a unique index, such as a slug.
func (x *Index) changesUniqueValue(c contents.Change) bool {
	return slices.ContainsFunc(x.tables[schema.Fold(c.Table)].Unique, func(index []string) bool {
		name := strings.Trim(strings.Join(index, ","), "\"`") // several columns give no column's name
		return c.Old[name] != "" && c.Old[name] != c.New[name]
	})
}

// wordColumn begins the names of the columns for the words of a key, such as 17 in stock:17.
const wordColumn = "word "

var keyWord = regexp.MustCompile(`[\w@.+-]+`)

func (x *Index) newRow(c contents.Change, values contents.Row, born int) *Row {
	row := &Row{Table: x.catalog.Table(c.Table), Values: contents.Row{}, key: c.Key, born: born, died: math.MaxInt}
	for name, value := range values {
		if len(value) <= longestValue || slices.Contains(c.Key, name) {
			row.Values[name] = value
		}
	}
	for i, word := range keyWord.FindAllString(values[contents.KeyColumn], -1) {
		if i > 0 && slices.Contains(c.Key, contents.KeyColumn) { // the first word is a namespace
			row.Values[fmt.Sprint(wordColumn, i)] = word
		}
	}
	return row
}

func (x *Index) insert(row *Row) *Row {
	id := identity(row.Table, row.key, row.Values)
	x.byKey[id] = append(x.byKey[id], row)
	x.byTable[row.Table] = append(x.byTable[row.Table], row)
	x.count++
	return row
}

// changedRow returns the existing row that c changes. An unknown row is added as part of the initial data.
func (x *Index) changedRow(c contents.Change, during *routes.Request) *Row {
	if row := latestBefore(x.byKey[identity(x.catalog.Table(c.Table), c.Key, c.Old)], during); row != nil {
		return row
	}
	return x.insert(x.newRow(c, c.Old, -1))
}

func identity(table string, key []string, values contents.Row) string {
	for _, name := range key {
		table += "\x00" + values[name]
	}
	return table
}

// latestBefore returns the last of rows that exists before r, or nil.
func latestBefore(rows []*Row, r *routes.Request) *Row {
	for _, row := range slices.Backward(rows) {
		if row.ExistsBefore(r) {
			return row
		}
	}
	return nil
}

// valuesIn returns the rows of a table by their values in one column.
func (x *Index) valuesIn(c column) map[string][]*Row {
	if x.byColumn[c] == nil {
		x.byColumn[c] = map[string][]*Row{}
		for _, row := range x.byTable[c.table] {
			if value, has := row.Values[c.name]; has {
				x.byColumn[c][value] = append(x.byColumn[c][value], row)
			}
		}
	}
	return x.byColumn[c]
}

// tableNames returns the sorted names of the tables with known rows.
func (x *Index) tableNames() []string { return slices.Sorted(maps.Keys(x.byTable)) }

// Creator returns the request that has inserted a row, or nil if the tests or the initial data have.
func (x *Index) Creator(row *Row) *routes.Request {
	if row.born < 0 {
		return nil
	}
	r := x.catalog.Requests[row.born]
	if !r.MayInsert(row.Table) {
		return nil
	}
	return r
}

// Newest returns the row of a table that was inserted last before r, and that satisfies fits. It returns nil if there is none.
func (x *Index) Newest(table string, r *routes.Request, fits func(*Row) bool) *Row {
	const mostTried = 200 // the rows of a test are among the newest
	var existing []*Row
	for _, row := range slices.Backward(x.byTable[table]) {
		if row.ExistsBefore(r) && len(existing) < mostTried {
			existing = append(existing, row)
		}
	}
	slices.SortStableFunc(existing, func(a, b *Row) int { return cmp.Compare(b.born, a.born) })
	if i := slices.IndexFunc(existing, fits); i >= 0 {
		return existing[i]
	}
	return nil
}
