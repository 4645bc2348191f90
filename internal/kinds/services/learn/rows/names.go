package rows

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/record/schema"
)

// This file finds the fields that name rows. A UUID leaves no doubt, but in {"product": 2, "quantity": 2} both numbers
// are the key of a product, of a user and of an order. So each reading gets a score, and the best ones win.

// Name is a field of a request that selects an existing row.
type Name struct {
	Field  request.Field
	Row    *Row
	Column string // the column of Row that has the field's value
	// Doubtful means that the field is a small number outside the path, which may equal the row's key by chance.
	Doubtful bool

	score int
}

// The weights of the signs that a field names a row.
const (
	ifChanged    = 4 // the request changes the row
	ifReferredTo = 3 // a row that the request changes or inserts refers to the row
	ifNamedAfter = 5 // the field is named after the row's table; this only decides between rows that have its value
	ifLikeID     = 2 // the field is in the path, or is named like an id
	ifNewest     = 1 // no row of the table is newer, as with a fresh fixture
	ifRefuted    = -4
	leastScore   = 2
)

var idName = regexp.MustCompile(`(?i:(^|[\W_])(id|pk)s?\]?$)|[a-z](Id|ID)s?$`)

// findNames returns the fields of u that name rows, in the order of the request. related has the ancestors of its changes.
func (x *Index) findNames(u *Use, related []*Row) []Name {
	fields := u.Fields()
	var readings []Name
	for _, f := range fields {
		if mayName(f, u.Request) {
			readings = append(readings, x.readingsOf(f, u, related)...)
		}
	}
	slices.SortStableFunc(readings, func(a, b Name) int { return b.score - a.score })
	var names []Name
	for _, n := range readings {
		isTaken := func(better Name) bool { return better.Field.Is(n.Field) || (n.Doubtful && better.Row == n.Row) }
		if n.score >= leastScore && !slices.ContainsFunc(names, isTaken) {
			names = append(names, n)
		}
	}
	position := func(n Name) int { return slices.IndexFunc(fields, n.Field.Is) }
	slices.SortFunc(names, func(a, b Name) int { return position(a) - position(b) })
	return names
}

// mayName rules out the fixed words of a route, and the names of fields.
func mayName(f request.Field, r *routes.Request) bool {
	isLabel := f.IsKey && !strings.ContainsAny(f.Value, "0123456789")
	return f.Value != "" && !r.IsFixed(f) && !isLabel
}

// readingsOf returns a Name for each row that f may select.
func (x *Index) readingsOf(f request.Field, u *Use, related []*Row) (readings []Name) {
	for _, table := range x.tableNames() {
		isInTable := func(row *Row) bool { return row.Table == table }
		if !u.Operation.Uses(table) && !slices.ContainsFunc(related, isInTable) {
			continue
		}
		for _, name := range x.columnsOf(table) {
			c := column{table: table, name: name}
			matches := x.valuesIn(c)[f.Value]
			isChanged := func(row *Row) bool { return slices.Contains(u.Subjects, row) }
			row := latestBefore(matches, u.Request)
			if i := slices.IndexFunc(matches, isChanged); i >= 0 { // a part of a composite key has many rows
				row = matches[i]
			}
			if row != nil && x.selects(c, row, f) {
				readings = append(readings, x.weigh(Name{Field: f, Row: row, Column: name}, u, related))
			}
		}
	}
	return readings
}

// columnsOf returns the sorted columns that the first and the last known row of a table have.
func (x *Index) columnsOf(table string) []string {
	rows := x.byTable[table]
	names := maps.Clone(rows[0].Values)
	maps.Copy(names, rows[len(rows)-1].Values)
	return slices.Sorted(maps.Keys(names))
}

// selects reports whether a client can find row by the column c, which has the value of f.
func (x *Index) selects(c column, row *Row, f request.Field) bool {
	isColumn := func(name string) bool { return schema.Same(name, c.name) }
	isUnique := func(index []string) bool { return len(index) == 1 && isColumn(index[0]) }
	switch {
	case row.IsKey(c.name), slices.ContainsFunc(x.tables[c.table].Unique, isUnique):
		return true
	case !isDistinctive(f.Value): // only a reference to an unknown table, such as the id of a user in another service
		return idName.MatchString(c.name) && slices.Equal(stems(f.Word()), stems(c.name)) && x.parentIsUnknown(c)
	}
	values := x.valuesIn(c)
	neverRepeats := len(values[f.Value]) == 1 && len(values) > 1
	return neverRepeats || f.Place == request.InPath
}

// parentIsUnknown reports whether no known table fits a column that is named like a reference.
func (x *Index) parentIsUnknown(c column) bool {
	return !slices.ContainsFunc(x.tableNames(), func(table string) bool { return isNamedAfter(c.name, table) })
}

// weigh sets the score and the doubt of a reading. u.Subjects must have only the changed rows so far.
func (x *Index) weigh(n Name, u *Use, related []*Row) Name {
	f := n.Field
	namedAfter := isNamedAfter(f.Word(), n.Row.Table)
	likeID := f.Place == request.InPath || idName.MatchString(f.Word()) || isDistinctive(f.Value)
	n.Doubtful = !namedAfter && !likeID
	isAny := func(*Row) bool { return true }
	for weight, applies := range map[int]bool{
		ifChanged:    slices.Contains(u.Subjects, n.Row),
		ifReferredTo: slices.Contains(related, n.Row) && !slices.Contains(u.Subjects, n.Row),
		ifNamedAfter: namedAfter,
		ifLikeID:     likeID,
		ifNewest:     x.Newest(n.Row.Table, u.Request, isAny) == n.Row,
		ifRefuted:    n.Doubtful && x.isRefuted(n, u),
	} {
		if applies {
			n.score += weight
		}
	}
	return n
}

// isRefuted reports whether another request of the operation has a value in that field which selects no known row.
func (x *Index) isRefuted(n Name, u *Use) bool {
	const mostCompared = 20
	values := x.valuesIn(column{table: n.Row.Table, name: n.Column})
	others := u.Operation.Requests
	for _, other := range others[:min(len(others), mostCompared)] {
		for _, f := range other.Fields() {
			isSameField := f.Name == n.Field.Name && f.Place == n.Field.Place && f.IsKey == n.Field.IsKey
			if isSameField && latestBefore(values[f.Value], other) == nil {
				return true
			}
		}
	}
	return false
}
