package race

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// protection returns the one change that keeps another request out between the two statements of a cause.
func (e *evidence) protection(c *cause) string {
	if c.own != e.own.name {
		e = e.mirrored()
	}
	first, second := c.first, c.second
	switch {
	case first == nil || second == nil:
		return guardWrite
	case c.lock != nil && first.Role == servicelog.Writes: // a lock exists, and has not been enough
		return guardWrite
	case second.Does.Any(fact.Defines):
		return lockFirst
	case first.Role == servicelog.Writes && second.Role == servicelog.Reads && first.Affects(second):
		return fmt.Sprintf("Remove %s, and use the value that %s returns. In SQL, add `RETURNING` to that write.", quote(second), quote(first))
	case first.Role == servicelog.Writes && first.IsSQL() && second.Server == first.Server:
		return fmt.Sprintf("Send %s and %s in one transaction.", quote(first), quote(second))
	case first.Protocol == "RESP" && second.Server == first.Server:
		return fmt.Sprintf("Send %s and %s in one Lua script.", quote(first), quote(second))
	case first.Protocol == "gRPC" && second.Server == first.Server:
		return fmt.Sprintf("Write in a `Txn` that compares the `mod_revision` of the key with the one that %s got.", quote(first))
	case !first.IsSQL() && c.lock != nil:
		return fmt.Sprintf("Let the server carry out %s only if the data is still as %s has read it.", quote(second), quote(first))
	case !first.IsSQL() || first.Role == servicelog.Writes:
		return fmt.Sprintf("Hold one lock from %s to %s, in every request that changes this data.", quote(first), quote(second))
	}
	return cmp.Or(e.uniqueIndex(first, second), e.condition(first, second), e.rowLock(first, second))
}

// uniqueIndex advises an index if a check has found no row, and each request has added the row that it looked for.
// It returns "" if no index can state that check, or if the table has one that would do.
func (e *evidence) uniqueIndex(read, write *call) string {
	table := e.Tables.Find(cmp.Or(read.Objects...))
	if !read.Says.Any(fact.Empty) || !e.adds(table) || slices.Contains(read.Sought, fact.Further) {
		return ""
	}
	var keys, empty []string
	for _, term := range read.Sought {
		name, isNull := strings.CutSuffix(term, fact.IsNull)
		function, argument, isCall := strings.Cut(strings.TrimSuffix(name, ")"), "(")
		switch column := table.Column(cmp.Or(argument, name)); {
		case column == "", !e.agreeIn(table, column), isNull && read.Protocol == "MySQL": // MySQL has no partial index
			return ""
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
		return ""
	}
	index := fmt.Sprintf("CREATE UNIQUE INDEX ON %s (%s)", table.Name, strings.Join(keys, ", "))
	if read.Protocol == "MySQL" {
		index = fmt.Sprintf("ALTER TABLE %s ADD UNIQUE (%s)", table.Name, strings.Join(keys, ", "))
	} else if empty != nil {
		index += " WHERE " + strings.Join(empty, " AND ")
	}
	return fmt.Sprintf("Let the database refuse the second row: `%s`. Handle its error at %s like a check that has found the row.", index, quote(write))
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

// state matches a value that names a state, and that a statement can quote as it is.
var state = regexp.MustCompile(`^[[:alpha:]][\w -]{0,30}$`)

// condition advises a conditional write if the first write after a read moves the row from one state to another.
// Otherwise it returns "".
func (e *evidence) condition(read, write *call) string {
	if isInsert(write) || len(write.Written) != 1 || !write.Affects(read) || e.own.After(read).With(servicelog.Writes).First() != write || e.losesUpdate() {
		return ""
	}
	table := e.Tables.Find(write.Written[0])
	rows := slices.DeleteFunc(slices.Clone(e.Rows), func(r servicelog.Row) bool { return !schema.Same(r.Table, table.Name) })
	if len(rows) != 1 {
		return ""
	}
	var terms []string
	for name, was := range rows[0].Was {
		if column := table.Column(name); column != "" && state.MatchString(was) && state.MatchString(rows[0].Values[name]) && !slices.Contains(write.Sought, name) {
			terms = append(terms, fmt.Sprintf("%s = '%s'", column, was))
		}
	}
	if len(terms) != 1 {
		return ""
	}
	return fmt.Sprintf("Make the write conditional: add `%s` to the WHERE of `%s`, and go on only if that has changed a row.", terms[0], write.Short())
}

// rowLock advises a lock on the row that a read has found. If the other request adds rows, or may change other ones,
// it advises a lock on their parent, or else an advisory lock.
func (e *evidence) rowLock(read, write *call) string {
	table := e.contestedTable(read)
	var terms []string
	for _, term := range read.Sought {
		if column := table.Column(term); column != "" && !slices.Contains(terms, column+" = …") {
			terms = append(terms, column+" = …")
		}
	}
	parent := slices.IndexFunc(table.Parents, func(r schema.Reference) bool {
		return slices.Contains(terms, r.Column+" = …") && e.agreeIn(table, r.Column)
	})
	what, lock := "Take an advisory lock", fmt.Sprintf("SELECT pg_advisory_xact_lock(hashtext('%s'))", table.Name)
	switch exists := !e.adds(table) && !read.Says.Any(fact.Empty) && table.Columns != nil; {
	case parent >= 0 && (!exists || !strings.HasPrefix(read.Answer, "1 row")):
		what, lock = "Lock the parent row", fmt.Sprintf("SELECT 1 FROM %s WHERE %s = … FOR UPDATE", table.Parents[parent].Table, table.Parents[parent].Key)
	case exists && terms == nil:
		what, lock = "Lock the row", fmt.Sprintf("SELECT 1 FROM %s FOR UPDATE", table.Name)
	case exists:
		what, lock = "Lock the row", fmt.Sprintf("SELECT 1 FROM %s WHERE %s FOR UPDATE", table.Name, strings.Join(terms, " AND "))
	case read.Protocol == "MySQL":
		return fmt.Sprintf("Take a named lock: send `SELECT GET_LOCK('%s', 10)` before the read and its transaction, and go on only if that returns 1. "+
			"Release it after `%s` is committed.", table.Name, write.Short())
	}
	where := "before the read, in a transaction that"
	if read.Protocol == "MySQL" { // an earlier read would take the snapshot
		where = "as the first statement of a transaction that has the read, and that"
	}
	return fmt.Sprintf("%s: send `%s` %s lasts until after `%s`.", what, lock, where, write.Short())
}

// contestedTable returns the first table of a read that the other copy writes, or else its first table.
func (e *evidence) contestedTable(read *call) schema.Table {
	for _, name := range read.Objects {
		if slices.ContainsFunc(e.other.writes, func(w *call) bool { return writes(w, name) }) {
			return e.Tables.Find(name)
		}
	}
	return e.Tables.Find(cmp.Or(read.Objects...))
}

func writes(c *call, table string) bool {
	return slices.ContainsFunc(c.Written, func(name string) bool { return schema.Same(name, table) })
}
