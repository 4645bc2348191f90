package contents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
)

// Schema is the table whose rows describe the columns, indexes, constraints and other objects of a database.
const Schema = "schema"

// dump has all rows of a server, by table.
type dump map[string]*dumpedTable

type dumpedTable struct {
	key       []string // the primary key, or nil
	first     string   // the first column
	generated []string // the columns that a sequence fills
	rows      []Row
}

func (d dump) define(name, definition string) {
	if d[Schema] == nil {
		d[Schema] = &dumpedTable{key: []string{"name"}}
	}
	d[Schema].rows = append(d[Schema].rows, Row{"name": name, "definition": definition})
}

// dumper is an SQL server that is read as a whole.
type dumper interface {
	// dump returns ErrLocked while a transaction changes the schema.
	dump(context.Context) (dump, error)
	wiper
	advancer
	close() error
}

// snapshot is the store of an SQL server whose schema may change. It adds no triggers, and cannot undo a change.
type snapshot struct {
	dumper
	marked, latest dump
}

func (s *snapshot) mark(ctx context.Context) (err error) {
	s.marked, err = s.dump(ctx)
	s.latest = s.marked
	return err
}

// changes returns those of the previous call while a transaction keeps readers out.
func (s *snapshot) changes(ctx context.Context) (all []Change, _ error) {
	if now, err := s.dump(ctx); err == nil {
		s.latest = now
	} else if !errors.Is(err, ErrLocked) {
		return nil, err
	}
	tables := maps.Clone(s.marked)
	maps.Copy(tables, s.latest)
	for name, t := range tables {
		before, after := cmp.Or(s.marked[name], &dumpedTable{}).rows, cmp.Or(s.latest[name], &dumpedTable{}).rows
		key := t.key
		if key == nil && len(before) != 1 { // a single row of settings needs no key
			key = []string{t.first}
		}
		if s.marked[name] == nil { // a rollback uses up numbers, and Advance cannot show that for a table that is still to come
			after = withoutColumns(after, t.generated)
		}
		all = append(all, pair(Change{Table: name, Key: key}, subtract(before, after), subtract(after, before))...)
	}
	return all, nil
}

func (*snapshot) undo(context.Context, []Change) error { return errors.ErrUnsupported }

func withoutColumns(rows []Row, columns []string) (all []Row) {
	for _, r := range rows {
		r = maps.Clone(r)
		maps.DeleteFunc(r, func(column, _ string) bool { return slices.Contains(columns, column) })
		all = append(all, r)
	}
	return all
}

// subtract returns the rows that have no equal among others.
func subtract(rows, others []Row) (left []Row) {
	if slices.EqualFunc(rows, others, maps.Equal) {
		return nil
	}
	counts := map[string]int{}
	for _, r := range others {
		counts[fmt.Sprintf("%q", r)]++
	}
	for _, r := range rows {
		text := fmt.Sprintf("%q", r)
		if counts[text]--; counts[text] < 0 {
			left = append(left, r)
		}
	}
	return left
}

// OpenWhole is like [Open], but reads all rows of SQL servers each time, and their [Schema] too. Only [Data.Wipe]
// undoes their changes.
func OpenWhole(ctx context.Context, servers []backends.Endpoint) (*Data, error) {
	return open(ctx, servers, wholeOpeners())
}

func wholeOpeners() map[string]opener {
	whole := maps.Clone(openers)
	whole["postgres"], whole["mariadb"] = openWholePostgres, openWholeMariaDB
	return whole
}

type wiper interface{ wipe(context.Context) error }

// Wipe removes all data, and ends the sessions of other clients of SQL servers. d must be from [OpenWhole],
// and needs a new mark afterwards.
func (d *Data) Wipe(ctx context.Context) error {
	return eachAble(d, "remove", func(w wiper) error {
		if restore := d.restorers[w]; restore != nil {
			return restore(ctx)
		}
		return w.wipe(ctx)
	})
}

type advancer interface {
	advance(ctx context.Context, counters []Change) error
}

// Advance uses up a number of each sequence, and of the counters in Redis that some changes name.
// d must be from [OpenWhole].
func (d *Data) Advance(ctx context.Context, counters ...Change) error {
	return eachAble(d, "change", func(a advancer) error { return a.advance(ctx, counters) })
}
