package routes

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file has what is needed to derive new requests from recorded ones.

// Derive returns a new request that sends message in place of r. change tells the user how the two differ.
func (r *Request) Derive(message request.Recorded, change string) *Request {
	derived := *r
	derived.Recorded = message
	derived.Change = change
	return &derived
}

// Sequence returns a new request that sends steps, of which r is the last.
func (r *Request) Sequence(steps []request.Step, label, change string) *Request {
	derived := r.Derive(steps[len(steps)-1].Recorded, change)
	derived.Steps = steps
	derived.Label = label
	return derived
}

// Sendable returns what must be sent for the request.
func (r *Request) Sendable() request.Request {
	if r.Steps != nil {
		return request.Sequence(r.Path, r.Steps)
	}
	return r.Request(r.Path)
}

// IsRead reports whether HTTP defines the request's method as read-only.
func (r *Request) IsRead() bool { return r.isSafe() }

// IsFixed reports whether a field of the request is a fixed word of its route, such as "orders" in /orders/{id}.
func (r *Request) IsFixed(f request.Field) bool {
	return f.Place == request.InPath && slices.Contains(strings.Split(r.Path, "/"), f.Value)
}

// Table returns the name by which operations know a table or a key pattern of the recording.
func (c *Catalog) Table(name string) string { return schema.Fold(c.Generalize(name)) }

// Uses reports whether the operation reads or writes a table, whose name must be from [Catalog.Table].
func (o *Operation) Uses(table string) bool { return o.footprint.used[table] }

// Writes reports whether the operation writes a table, whose name must be from [Catalog.Table].
func (o *Operation) Writes(table string) bool { return o.footprint.written[table] }

// Checks reports whether the rows in a table can decide what the request does.
// An insert does not count, and neither does a read after the last write, with which an ORM loads a new row.
func (r *Request) Checks(table string) bool {
	usesTable := func(c *servicelog.Call) bool { return namesTable(c, table) }
	if !slices.ContainsFunc(r.Calls, usesTable) { // a view or a function may use the table
		return r.Operation.Uses(table)
	}
	return slices.ContainsFunc(r.untilLastWrite(), func(c *servicelog.Call) bool {
		return usesTable(c) && (!c.Does.Any(fact.Inserts) || c.MayCheck())
	})
}

// MayInsert reports whether the request may add rows to a table. Other new rows that were recorded with the request
// are fixtures of the next test.
func (r *Request) MayInsert(table string) bool {
	named := r.Calls.Where(func(c *servicelog.Call) bool { return namesTable(c, table) && c.IsSQL() && hasEffect(c) })
	inserts := slices.ContainsFunc(named, func(c *servicelog.Call) bool { return c.Does.Any(fact.Inserts | fact.Unknown) })
	writesTable := r.Operation != nil && r.Operation.Writes(table)
	writesIndirectly := len(named) == 0 // through a view, a function or a trigger
	return writesTable && (inserts || writesIndirectly)
}

// ChecksWritesOf reports whether the request checks a table that o writes.
func (r *Request) ChecksWritesOf(o *Operation) bool {
	for table := range o.footprint.written {
		if r.Checks(table) {
			return true
		}
	}
	return false
}

// ReadsFirst reports whether the request reads a table before its last write, in a call that writes nothing.
func (r *Request) ReadsFirst(table string) bool {
	return slices.ContainsFunc(r.untilLastWrite(), func(c *servicelog.Call) bool { return namesTable(c, table) && !hasEffect(c) })
}

// untilLastWrite returns the request's calls up to and including its last write, or all calls if it has no write.
func (r *Request) untilLastWrite() servicelog.Calls {
	for i, c := range slices.Backward(r.Calls) {
		if hasEffect(c) {
			return r.Calls[:i+1]
		}
	}
	return r.Calls
}

func namesTable(c *servicelog.Call, table string) bool {
	return slices.ContainsFunc(c.Objects, func(name string) bool { return schema.Fold(name) == table })
}
