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
	sequencer
	close() error
}

// snapshot is the store of an SQL server whose schema may change. It adds no triggers, and cannot undo a change.
type snapshot struct {
	dumper
	marked, latest dump
}

func (s *snapshot) takeStock(ctx context.Context) (err error) {
	s.latest, err = s.dump(ctx)
	return err
}

func (s *snapshot) cut(context.Context) (difference, error) {
	s.marked = s.latest
	return nil, nil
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
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		t := tables[name]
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

// subtract returns the rows that have no equal among others, sorted.
func subtract(rows, others []Row) (left []Row) {
	if slices.EqualFunc(rows, others, maps.Equal) {
		return nil
	}
	surplus := map[string][]Row{}
	for _, r := range rows {
		text := fmt.Sprintf("%q", r)
		surplus[text] = append(surplus[text], r)
	}
	for _, r := range others {
		if text := fmt.Sprintf("%q", r); len(surplus[text]) > 1 {
			surplus[text] = surplus[text][1:]
		} else {
			delete(surplus, text)
		}
	}
	for _, text := range slices.Sorted(maps.Keys(surplus)) {
		left = append(left, surplus[text]...)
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
	whole["postgres"], whole["mariadb"], whole["mysql"] = openWholePostgres, openWholeMariaDB, openWholeMariaDB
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
