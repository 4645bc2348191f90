package rows

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Ancestors returns the rows to which a row refers in the data before r, followed by those to which they refer.
func (x *Index) Ancestors(row *Row, r *routes.Request) []*Row {
	all := x.parents(row, r)
	for _, parent := range slices.Clone(all) {
		all = appendNew(all, x.parents(parent, r)...)
	}
	return all
}

// Sibling returns the newest other row that shares a parent with row in the data before r, or nil.
func (x *Index) Sibling(row *Row, r *routes.Request) *Row {
	parents := x.parents(row, r)
	if parents == nil {
		return nil
	}
	return x.Newest(row.Table, r, func(other *Row) bool {
		return other != row && slices.ContainsFunc(x.parents(other, r), func(parent *Row) bool { return slices.Contains(parents, parent) })
	})
}

// IsReference reports whether a column of row refers to another row in the data before r.
func (x *Index) IsReference(row *Row, column string, r *routes.Request) bool {
	return x.parent(row, column, r) != nil
}

func (x *Index) parents(row *Row, r *routes.Request) (parents []*Row) {
	for _, name := range slices.Sorted(maps.Keys(row.Values)) {
		if parent := x.parent(row, name, r); parent != nil && parent != row {
			parents = appendNew(parents, parent)
		}
	}
	return parents
}

// parent returns the row to which a column of row refers in the data before r, or nil.
// Without a foreign key, the column must have the key of a known row. Any column may have a small number by chance,
// so it must then also be named after that row's table.
func (x *Index) parent(row *Row, name string, r *routes.Request) *Row {
	value := row.Values[name]
	for _, reference := range x.tables[row.Table].Parents {
		if schema.Same(reference.Column, name) {
			return x.referredRow(reference, value, r)
		}
	}
	for _, table := range x.tableNames() {
		found := latestBefore(x.byKey[table+"\x00"+value], r)
		if found == nil || found == row {
			continue
		}
		if isDistinctive(value) || isNamedAfter(name, table) {
			return found
		}
	}
	return nil
}

// referredRow returns the row for a value of a foreign key. An unknown row is added as part of the initial data.
// The result is nil if the row is known, but does not exist before r.
func (x *Index) referredRow(reference schema.Reference, value string, r *routes.Request) *Row {
	key := column{table: schema.Fold(reference.Table), name: strings.Trim(reference.Key, "\"`")}
	known := x.valuesIn(key)
	if known[value] == nil {
		row := &Row{Table: key.table, Values: contents.Row{key.name: value}, key: []string{key.name}, born: -1, died: math.MaxInt}
		known[value] = []*Row{x.insert(row)}
	}
	return latestBefore(known[value], r)
}

var (
	shortNumber = regexp.MustCompile(`^-?\d{1,7}(\.\d+)?$`)
	nameWord    = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)
	plural      = regexp.MustCompile(`(ies|y|es|e|s)$`)
)

// isDistinctive reports whether two equal values are unlikely to be equal by chance.
func isDistinctive(value string) bool { return len(value) >= 3 && !shortNumber.MatchString(value) }

// isNamedAfter reports whether a name has the last word of a table's name, as productId has that of shop_products.
func isNamedAfter(name, table string) bool {
	ofTable := stems(table)
	return len(ofTable) > 0 && slices.Contains(stems(name), ofTable[len(ofTable)-1])
}

func stems(name string) (all []string) {
	for _, word := range nameWord.FindAllString(name, -1) {
		all = append(all, plural.ReplaceAllString(strings.ToLower(word), ""))
	}
	return all
}

// appendNew appends the rows that list does not have yet.
func appendNew(list []*Row, rows ...*Row) []*Row {
	for _, row := range rows {
		if !slices.Contains(list, row) {
			list = append(list, row)
		}
	}
	return list
}
