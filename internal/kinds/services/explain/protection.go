package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Protection lists the locks, indexes and conditions that guard a request, named locks first. The request may still be unsafe.
func Protection(r learn.Profile, tables schema.Tables) []string {
	var locks, others []string
	for _, c := range r.Calls().With(servicelog.Locks, servicelog.Writes, servicelog.Begins, "") {
		switch text := protectionBy(c, r, tables); {
		case text == "", slices.Contains(locks, text), slices.Contains(others, text):
		case strings.HasPrefix(text, namedLock):
			locks = append(locks, text)
		default:
			others = append(others, text)
		}
	}
	return append(locks, others...)
}

const namedLock = "the lock "

func protectionBy(c *servicelog.Call, r learn.Profile, tables schema.Tables) string {
	object := cmp.Or(c.Objects...)
	written := tables.Find(cmp.Or(c.Written...))
	switch {
	case c.Does.Any(fact.KeepsSnapshot):
		return "a snapshot"
	case c.Role == servicelog.Locks && c.Does.Any(fact.Advisory):
		return "an advisory lock"
	case c.Does.Any(fact.RowLock):
		return "a row lock on " + object
	case c.Role == servicelog.Locks:
		return namedLock + object + describeLease(cmp.Or(c.Lease, r.Lease()))
	case c.Role != servicelog.Writes, c.Server == servicelog.API:
		return ""
	case c.Does.Any(fact.Inserts) && c.IsSQL():
		return uniqueIndexOf(written, r.Rows)
	case c.Does.Any(fact.Guarded), c.IsSQL() && hasCondition(c, written):
		return "a condition on " + object
	}
	return ""
}

func describeLease(lease time.Duration) string {
	if lease <= 0 {
		return " without a lease"
	}
	precision := time.Second
	if lease < 2*time.Second {
		precision /= 10
	}
	return fmt.Sprintf(" with a lease of %v", max(precision, lease.Round(precision)))
}

// uniqueIndexOf names an index that can reject a rival's new row. It ignores indexes on generated values, which never collide.
func uniqueIndexOf(t schema.Table, rows []servicelog.Row) string {
	for _, columns := range t.Unique {
		for _, r := range rows {
			isNewRow := r.Change == servicelog.Added && schema.Same(r.Table, t.Name)
			if isNewRow && !slices.ContainsFunc(columns, func(column string) bool { return isGenerated(r, column) }) {
				return fmt.Sprintf("a unique index on %s (%s)", t.Name, strings.Join(columns, ", "))
			}
		}
	}
	return ""
}

// isGenerated reports whether an indexed column is generated or empty in r. column may be an expression, such as lower(name).
func isGenerated(r servicelog.Row, column string) bool {
	innermost := strings.Trim(column[strings.LastIndex(column, "(")+1:], ")")
	for name, value := range r.Values {
		if schema.Same(name, innermost) || strings.Contains(column, "("+name+"::") {
			return value == "" || strings.Contains(value, servicelog.Varies) || strings.HasPrefix(value, secret.Mask)
		}
	}
	return true
}

// hasCondition reports whether an update or a deletion tests a column beside its keys, as in WHERE id = 1 AND state = 'new'.
func hasCondition(c *servicelog.Call, t schema.Table) bool {
	keys := slices.Concat(t.Unique...)
	for _, parent := range t.Parents {
		keys = append(keys, parent.Column)
	}
	isNoKey := func(column string) bool {
		return !slices.ContainsFunc(keys, func(key string) bool { return schema.Same(key, column) })
	}
	return len(c.Sought) > 1 && slices.ContainsFunc(c.Sought, isNoKey)
}
