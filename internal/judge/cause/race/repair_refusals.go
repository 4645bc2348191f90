package race

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/patch"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file has the repairs with which the database refuses the loser of a race.

// uniqueIndex advises an index if a check has found no row, and each request has added the row that it looked for.
// It returns nil if no index can state that check, or if the table has one that would do.
func (e contest) uniqueIndex() *Repair {
	read := e.read
	table := e.Tables.Find(cmp.Or(read.Objects...))
	hasOtherConditions := slices.Contains(read.Sought, fact.Further) || len(read.Objects) > 1 // a join may leave out rows
	if !read.Says.Any(fact.Empty) || !e.adds(table) || hasOtherConditions {
		return nil
	}
	var keys, empty []string
	for _, term := range read.Sought {
		name, isNull := strings.CutSuffix(term, fact.IsNull)
		function, argument, isCall := strings.Cut(strings.TrimSuffix(name, ")"), "(")
		switch column := table.Column(cmp.Or(argument, name)); {
		case column == "", !e.agreeIn(table, column), isNull && read.Protocol == "MySQL": // MySQL has no partial index
			return nil
		case isNull:
			empty = append(empty, column+fact.IsNull)
		case isCall && read.Protocol != "MySQL": // there, the collation compares
			keys = append(keys, function+"("+column+")")
		default:
			keys = append(keys, column)
		}
	}
	exists := slices.ContainsFunc(table.Unique, func(index []string) bool {
		return !slices.ContainsFunc(index, func(key string) bool { return !slices.Contains(keys, strings.ReplaceAll(key, "::text", "")) })
	})
	if keys == nil || exists || !e.hasExtraRows(table.Name) {
		return nil
	}
	index := &schema.Index{Table: table.Name, Keys: keys, Condition: strings.Join(empty, " AND ")}
	statement := "CREATE UNIQUE INDEX ON " + index.String()
	if read.Protocol == "MySQL" {
		statement = fmt.Sprintf("ALTER TABLE %s ADD UNIQUE (%s)", table.Name, strings.Join(keys, ", "))
	}
	const advice = "Let the database refuse the second row: `%s`. Handle its error at %s like a check that has found the row."
	return &Repair{Kind: "a unique index", Advice: fmt.Sprintf(advice, statement, quote(e.write)), Index: index}
}

func isInsert(c *call) bool { return c.Does.Any(fact.Inserts) }

// adds reports whether the other copy has inserted into a table. A statement that writes several tables counts only for the first of them.
func (e *evidence) adds(table schema.Table) bool {
	return slices.ContainsFunc(e.other.writes, func(w *call) bool { return isInsert(w) && schema.Same(cmp.Or(w.Written...), table.Name) })
}

// agreeIn reports whether all changed rows of a table have the same value in a column. It ignores upper and lower case,
// and rows whose record lacks that column.
func (e *evidence) agreeIn(table schema.Table, column string) bool {
	values := map[string]bool{}
	for _, row := range e.Rows {
		if value, known := row.Values[strings.Trim(column, `"`)]; known && schema.Same(row.Table, table.Name) {
			values[strings.ToLower(value)] = true
		}
	}
	return len(values) < 2
}

func (e *evidence) hasExtraRows(table string) bool {
	return slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool { return schema.Same(d.Table, table) && hasSurplus(d) })
}

// Comparison is a column that a write compares with the value which its request has read.
type Comparison struct{ Table, Column string }

// These match the values that a statement can quote as they are: the name of a state, and a number.
var (
	state  = regexp.MustCompile(`^[[:alpha:]][\w -]{0,30}$`)
	number = regexp.MustCompile(`^-?\d{1,18}(\.\d{1,6})?$`)
)

// WithOldRow returns a condition for a request that finds a row with some values. It returns the zero Repair if the
// compared value cannot be quoted.
func (r Repair) WithOldRow(row map[string]string) Repair {
	value := row[strings.Trim(r.Compared.Column, `"`)]
	if !state.MatchString(value) && !number.MatchString(value) {
		return Repair{}
	}
	rule := r.Rules[0]
	rule.Condition = fmt.Sprintf("%s = '%s'", r.Compared.Column, value)
	r.Rules = []patch.Rule{rule}
	return r
}

// condition advises a conditional write if the first write after a read changes one state or one number of a row.
func (e contest) condition() *Repair {
	write := e.write
	isFirstWrite := e.own.After(e.read).With(servicelog.Writes).First() == write
	changesWhatWasRead := !isInsert(write) && len(write.Written) == 1 && write.Affects(e.read)
	if !changesWhatWasRead || !isFirstWrite {
		return nil
	}
	table := e.Tables.Find(write.Written[0])
	rows := slices.DeleteFunc(slices.Clone(e.Rows), func(r servicelog.Row) bool { return !schema.Same(r.Table, table.Name) })
	if len(rows) != 1 {
		return nil
	}
	column := cmp.Or(e.onlyChange(table, rows[0], state), e.onlyChange(table, rows[0], number))
	if column == "" {
		return nil
	}
	const advice = "Make the write conditional: add `AND %s = …` to `%s`, with the value that the read got, and go on only if that has changed a row."
	repair := Repair{
		Kind:     "a condition on the write",
		Advice:   fmt.Sprintf(advice, column, write.Short()),
		Rules:    []patch.Rule{ruleFor(write)},
		Compared: &Comparison{Table: table.Name, Column: column},
	}
	return new(repair.WithOldRow(rows[0].Was))
}

// onlyChange returns the one column of a row that has changed between two values of a kind, and that the write does not
// test yet. It returns "" if there is none, or if there are several.
func (e contest) onlyChange(table schema.Table, row servicelog.Row, kind *regexp.Regexp) string {
	var columns []string
	for name, was := range row.Was {
		column := table.Column(name)
		fits := kind.MatchString(was) && kind.MatchString(row.Values[name])
		if column != "" && fits && !slices.Contains(e.write.Sought, name) {
			columns = append(columns, column)
		}
	}
	if len(columns) != 1 {
		return ""
	}
	return columns[0]
}
