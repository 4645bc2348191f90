package contents

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
)

// database is an SQL database whose triggers log each row that comes or goes. An update is one of each.
type database interface {
	// watch adds triggers to the tables that have none. The next drain includes the rows that have come or
	// gone with a changed definition. It includes those of new tables only with logRows.
	watch(ctx context.Context, logRows bool) error
	// drain returns the committed part of the log, and removes it.
	drain(context.Context) ([]version, error)
	// row returns the values of a version.
	row(*version) Row
	// replace makes some edits in one transaction.
	replace(context.Context, []*edit) error
	// verify compares all tables with what the log says about them. Later drains make up for what the log has
	// missed. If they cannot, verify returns an error, unless the present data is to become the mark.
	verify(ctx context.Context, marks bool) (missed bool, err error)
	// inspectLog returns the length of the log after [Preload.Read], and whether the log still has all changes.
	inspectLog(context.Context) (entries int, intact bool, err error)
	definer
	sequencer
	close() error
}

type table struct {
	name   string // for people
	quoted string // for statements
	key    []string
	unique bool // the key finds at most one row
	// Columns without those that the server computes. For MariaDB only.
	columns []column
	list    string // of those columns, for an INSERT
}

// version is a row with one set of values.
type version struct {
	table  *table
	text   string   // the values in a form that the database can read again
	count  int      // how many more such rows there are than at the mark
	own    bool     // no other client is known to have written it
	row    Row      // nil until it is needed
	fields []byte   // PostgreSQL's JSON of the row
	places []string // PostgreSQL's addresses of the rows that came
}

// edit is what an undo does to one table. If the table's key is unique, it deletes whatever has the key of one of
// the rows, because a timer may have changed that meanwhile.
type edit struct {
	table       *table
	remove, add []string // the texts of rows
	places      []string // where PostgreSQL may have those to remove
}

// catchUp makes the edit also undo some entries of the log, which has the count of each text. That is for
// a table without a key in which a timer has changed a row that was to be deleted.
func (e *edit) catchUp(log map[string]int) {
	for _, text := range e.remove {
		log[text]++
	}
	for _, text := range e.add {
		log[text]--
	}
	e.remove, e.add = nil, nil
	for text, n := range log {
		e.remove, e.add = append(e.remove, slices.Repeat([]string{text}, max(0, n))...), append(e.add, slices.Repeat([]string{text}, max(0, -n))...)
	}
}

// errMoved is the error of an edit of a table without a key.
var errMoved = errors.New("a row that is to be deleted is not there")

// ledger is the store of an SQL database. It adds up the log, so that a change and its undo cancel out.
type ledger struct {
	database
	definitions
	versions map[*table]map[string]*version
	saved    map[*table]map[string]*version // the versions at the checkpoint
	unused   map[string]string              // where each sequence stood at the first mark
}

func newLedger(db database) *ledger {
	return &ledger{
		database: db,
		definitions: definitions{
			marked: layout{}, respelled: map[[2]string]bool{}, transient: map[string]bool{}, reached: map[string]int64{},
		},
		versions: map[*table]map[string]*version{},
	}
}

func (l *ledger) checkpoint(ctx context.Context) error {
	_, err := l.changes(ctx)
	l.saved = map[*table]map[string]*version{}
	for t, versions := range l.versions {
		l.saved[t] = maps.Clone(versions)
	}
	return err
}

func (l *ledger) takeStock(ctx context.Context) error {
	if err := l.discover(ctx); err != nil {
		return err
	}
	if _, err := l.verify(ctx, true); err != nil || l.unused != nil {
		return err
	}
	return l.noteSequences(ctx)
}

// discover catches up with changed definitions, and waits for their locks.
func (l *ledger) discover(ctx context.Context) error {
	if l.current == nil {
		return l.refresh(ctx, false)
	}
	if _, err := l.readLog(ctx); err != nil || !l.stale {
		return err
	}
	return l.refresh(ctx, true)
}

func (l *ledger) prove(ctx context.Context) (missed bool, err error) {
	if err := l.discover(ctx); err != nil {
		return false, err
	}
	return l.verify(ctx, false)
}

func (l *ledger) add(v version) {
	if l.versions[v.table] == nil {
		l.versions[v.table] = map[string]*version{}
	}
	all := l.versions[v.table]
	if was := all[v.text]; was != nil {
		if v.count, v.places = v.count+was.count, append(was.places, v.places...); v.row == nil {
			v.row = was.row
		}
	}
	if all[v.text] = &v; v.count == 0 {
		delete(all, v.text)
	}
}

// rowChange is the source of a [Change] in a ledger. One of its versions may be nil.
type rowChange struct {
	table    *table
	was, now *version
}

// written identifies a version.
type written struct {
	table *table
	text  string
}

func (l *ledger) changes(ctx context.Context) ([]Change, error) {
	byOthers, err := l.readLog(ctx)
	return l.pairVersions(byOthers), err
}

// readLog adds up the new entries of the log. It returns the versions that other clients have written.
func (l *ledger) readLog(ctx context.Context) (byOthers map[written]bool, _ error) {
	byOthers = map[written]bool{}
	logged, err := l.drainAll(ctx)
	// An update may leave a row as it was. Its new place must be known before its old one cancels it out.
	for _, came := range []bool{true, false} {
		for _, v := range logged {
			if v.count > 0 != came {
				continue
			}
			if l.add(v); !v.own {
				byOthers[written{v.table, v.text}] = true
			}
		}
	}
	return byOthers, err
}

// drainAll drains the log, together with the rows that have come or gone with a changed definition.
func (l *ledger) drainAll(ctx context.Context) ([]version, error) {
	logged, err := l.drain(ctx)
	if err != nil {
		return logged, err
	}
	altered, err := l.altered(ctx)
	l.stale = l.stale || altered
	if err != nil || !l.stale {
		return logged, err
	}
	if err := l.refreshUnlessLocked(ctx); err != nil {
		return logged, err
	}
	more, err := l.drain(ctx)
	return append(logged, more...), err
}

// pairVersions returns a change for each row whose versions differ from the mark.
func (l *ledger) pairVersions(byOthers map[written]bool) (all []Change) {
	rowOf := func(v *version) Row {
		if v == nil {
			return nil
		} else if v.row == nil {
			v.row, v.fields = l.row(v), nil
		}
		return v.row
	}
	isFresh := func(v *version) bool { return v != nil && byOthers[written{v.table, v.text}] }
	for _, t := range slices.SortedFunc(maps.Keys(l.versions), func(a, b *table) int { return strings.Compare(a.quoted, b.quoted) }) {
		var before, after []*version
		for _, text := range slices.Sorted(maps.Keys(l.versions[t])) {
			v := l.versions[t][text]
			for range -v.count {
				before = append(before, v)
			}
			for range v.count {
				after = append(after, v)
			}
		}
		all = slices.Grow(all, max(len(before), len(after)))
		match(t.key, before, after, rowOf, func(was, now *version) {
			c := Change{Table: t.name, Key: t.key, Old: rowOf(was), New: rowOf(now), source: rowChange{t, was, now}, stuck: !isFresh(was) && !isFresh(now)}
			c.hidden = was != nil && now != nil && maps.Equal(c.Old, c.New) // as with NULL and JSON's null
			all = append(all, c)
		})
	}
	return all
}

func (l *ledger) undo(ctx context.Context, changes []Change) error {
	var edits []*edit
	placed := map[*version]bool{}
	for _, c := range changes {
		row := c.source.(rowChange)
		if len(edits) == 0 || edits[len(edits)-1].table != row.table {
			edits = append(edits, &edit{table: row.table})
		}
		e := edits[len(edits)-1]
		if row.now != nil {
			e.remove = append(e.remove, row.now.text)
		}
		if row.now != nil && !row.table.unique && !placed[row.now] {
			e.places, placed[row.now] = append(e.places, row.now.places...), true
		}
		if row.was != nil {
			e.add = append(e.add, row.was.text)
		}
	}
	return l.replace(ctx, edits)
}
