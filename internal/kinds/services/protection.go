package services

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

// protectionOf lists what the calls of a request and the indexes of its tables do against a rival. It does not say that this is enough.
func protectionOf(r learn.Profile, tables schema.Tables) (all []string) {
	for _, c := range r.Calls().With(servicelog.Locks, servicelog.Writes, servicelog.Begins, "") {
		if text := protectionBy(c, r, tables); text != "" {
			all = withNew(all, text)
		}
	}
	isLock := func(text string) bool { return strings.HasPrefix(text, "the lock") }
	return slices.Concat(slices.DeleteFunc(slices.Clone(all), func(text string) bool { return !isLock(text) }), slices.DeleteFunc(all, isLock))
}

func protectionBy(c *servicelog.Call, r learn.Profile, tables schema.Tables) string {
	first := cmp.Or(c.Objects...)
	written := tables.Find(cmp.Or(c.Written...))
	switch {
	case c.Does.Any(fact.KeepsSnapshot):
		return "a snapshot"
	case c.Role == servicelog.Locks && c.Does.Any(fact.Advisory):
		return "an advisory lock"
	case c.Does.Any(fact.RowLock):
		return "a row lock on " + first
	case c.Role == servicelog.Locks && max(c.Lease, r.Lease()) > 0:
		lease, step := cmp.Or(c.Lease, r.Lease()), time.Second
		if lease < 2*time.Second {
			step /= 10
		}
		return fmt.Sprintf("the lock %s with a lease of %v", first, max(step, lease.Round(step)))
	case c.Role == servicelog.Locks:
		return "the lock " + first + " without a lease"
	case c.Role != servicelog.Writes || c.Server == servicelog.API:
	case c.Does.Any(fact.Inserts) && c.IsSQL():
		return uniqueIndexOf(written, r.Rows)
	case c.Does.Any(fact.Guarded), c.IsSQL() && hasCondition(c, written):
		return "a condition on " + first
	}
	return ""
}

// uniqueIndexOf names an index that can reject the row which a rival adds. An index on a generated value cannot.
func uniqueIndexOf(t schema.Table, rows []servicelog.Row) string {
	for _, columns := range t.Unique {
		if slices.ContainsFunc(rows, func(r servicelog.Row) bool {
			return r.Change == servicelog.Added && schema.Same(r.Table, t.Name) && !isGenerated(r, columns)
		}) {
			return fmt.Sprintf("a unique index on %s (%s)", t.Name, strings.Join(columns, ", "))
		}
	}
	return ""
}

// isGenerated reports whether any column of an index is generated or empty in r. A column may be an expression, such as lower(name).
func isGenerated(r servicelog.Row, columns []string) bool {
	return slices.ContainsFunc(columns, func(column string) bool {
		for name, value := range r.Values {
			if schema.Same(name, strings.Trim(column[strings.LastIndex(column, "(")+1:], ")")) || strings.Contains(column, "("+name+"::") {
				return value == "" || strings.Contains(value, servicelog.Varies) || strings.HasPrefix(value, secret.Mask)
			}
		}
		return true
	})
}

// hasCondition reports whether an update or a deletion asks for more than the keys that find its rows.
func hasCondition(c *servicelog.Call, t schema.Table) bool {
	return slices.ContainsFunc(c.Sought, func(term string) bool {
		isTerm := func(column string) bool { return schema.Same(column, term) }
		return !slices.ContainsFunc(slices.Concat(t.Unique...), isTerm) && !slices.ContainsFunc(t.Parents, func(p schema.Reference) bool { return isTerm(p.Column) })
	}) && len(c.Sought) > 1
}
