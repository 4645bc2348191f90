package contents

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// database is an SQL database whose triggers log each row that comes or goes. An update is one of each.
type database interface {
	// watch adds triggers to the tables that have none. With logRows, it logs their rows as new ones.
	watch(ctx context.Context, logRows bool) error
	// drain returns the committed part of the log, and removes it.
	drain(context.Context) ([]version, error)
	// replace deletes some rows and inserts others, in one transaction.
	replace(ctx context.Context, remove, add []*version) error
	close() error
}

type table struct {
	name   string // for people
	quoted string // for statements
	key    []string
	// Columns without those that the server computes. For MariaDB only.
	columns []column
	list    string // of those columns, for an INSERT
}

// version is a row with one set of values.
type version struct {
	table  *table
	text   string // the values in a form that the database can read again
	row    Row
	count  int      // how many more such rows there are than at the mark
	places []string // PostgreSQL's addresses of the rows that came
}

// ledger is the store of an SQL database. It adds up the log, so that a change and its undo cancel out.
type ledger struct {
	database
	versions map[*table]map[string]*version
	saved    map[*table]map[string]*version // the versions at the checkpoint
}

func (l *ledger) checkpoint(ctx context.Context) error {
	_, err := l.changes(ctx)
	l.saved = map[*table]map[string]*version{}
	for t, versions := range l.versions {
		l.saved[t] = maps.Clone(versions)
	}
	return err
}

func (l *ledger) mark(ctx context.Context) error {
	l.versions = map[*table]map[string]*version{}
	if err := l.watch(ctx, false); err != nil {
		return err
	}
	_, err := l.drain(ctx)
	return err
}

func (l *ledger) add(v version) {
	if l.versions[v.table] == nil {
		l.versions[v.table] = map[string]*version{}
	}
	all := l.versions[v.table]
	if was := all[v.text]; was != nil {
		v.count, v.places = v.count+was.count, append(v.places, was.places...)
	}
	if all[v.text] = &v; v.count == 0 {
		delete(all, v.text)
	}
}

func (l *ledger) changes(ctx context.Context) (all []Change, err error) {
	logged, err := l.drain(ctx)
	// An update may leave a row as it was. Its new place must be known before its old one cancels it out.
	slices.SortStableFunc(logged, func(a, b version) int { return b.count - a.count })
	for _, v := range logged {
		l.add(v)
	}
	for t, versions := range l.versions {
		var before, after []Row
		for _, text := range slices.Sorted(maps.Keys(versions)) {
			v := versions[text]
			before = append(before, slices.Repeat([]Row{v.row}, max(0, -v.count))...)
			after = append(after, slices.Repeat([]Row{v.row}, max(0, v.count))...)
		}
		all = append(all, pair(Change{Table: t.name, Key: t.key, source: t}, before, after)...)
	}
	return all, err
}

func (l *ledger) undo(ctx context.Context, changes []Change) error {
	type place struct {
		table *table
		row   string
	}
	known := map[place]*version{}
	for t, versions := range l.versions {
		for _, v := range versions {
			known[place{t, fmt.Sprintf("%q", v.row)}] = v
		}
	}
	var remove, add []*version
	for _, c := range changes {
		if c.New != nil {
			remove = append(remove, known[place{c.source.(*table), fmt.Sprintf("%q", c.New)}])
		}
		if c.Old != nil {
			add = append(add, known[place{c.source.(*table), fmt.Sprintf("%q", c.Old)}])
		}
	}
	return l.replace(ctx, remove, add)
}
