package normalize

import (
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Item is what one undisturbed worker has shown with one item.
type Item struct {
	Loaded Changes   // after the load
	During []Changes // before each call of the worker
	End    Changes
	Time   time.Time // of the end
	Polled []string  // the tables and keys that an idle worker names
	Taken  []string  // those that its first call for the item names
	Claims bool      // that call writes
}

// mark is a fact about some changes: a table has a new row, a column has a value, or it has a certain one.
type mark struct {
	column
	value string
}

// place identifies an SQL table, or a key in Redis or etcd. A table and a key may have the same name.
type place struct {
	table string
	isKey bool
}

func placeOf(c contents.Change) place {
	return place{c.Table, slices.Contains(c.Key, contents.KeyColumn)}
}

// Queue tells from the data whether the items in a queue are finished. It compares that data with the
// states through which an undisturbed item has gone.
type Queue struct {
	tables   map[string]bool
	pending  map[mark]bool // only unfinished items have them
	finished map[mark]bool // only finished items have them
}

// bookkeeping is what a queue records about its items.
type bookkeeping struct {
	queues  map[place]map[string]bool // each with the only columns that count
	presets []preset
}

// excuse returns why a column of a row is bookkeeping, or "". The name "" asks about the whole row.
func (b bookkeeping) excuse(c contents.Change, name string) string {
	for _, p := range b.presets {
		if p.owns(c.Table) {
			return "preset " + p.Library
		}
	}
	if work, inQueue := b.queues[placeOf(c)]; inQueue && (len(work) == 0 || name != "" && !work[columnOf(c, name).name] && !isKey(c, name)) {
		return isQueue
	}
	return ""
}

const isQueue = "the queue's bookkeeping"

// LearnQueue makes the filter leave out the bookkeeping of a queue. The queue is where the load puts
// the item and the worker looks for it. The filter must have learnt the locks.
func (f *Filter) LearnQueue(item Item) *Queue {
	f.books = bookkeeping{queues: map[place]map[string]bool{}}
	q := &Queue{map[string]bool{}, map[mark]bool{}, map[mark]bool{}}
	named := slices.Concat(item.Polled, item.Taken)
	for _, c := range item.Loaded {
		isNamed := slices.ContainsFunc(named, func(name string) bool { return asCalled(name, "") == asCalled(c.Table, "") })
		isUsedUp := c.Old == nil && !slices.ContainsFunc(item.End, func(end contents.Change) bool { return SameRow(c, end) })
		if isNamed || isUsedUp {
			q.tables[c.Table], f.books.queues[placeOf(c)] = true, nil
		}
	}
	for _, c := range item.Loaded {
		named = append(named, c.Table)
	}
	f.learnPresets(named)
	for _, c := range slices.Concat(item.Loaded, item.End) {
		q.tables[c.Table] = q.tables[c.Table] || f.books.excuse(c, "") != ""
	}
	// A count in the item's own row is the work only if nothing else is. A worker that only reads its queue has no claim.
	claimed := q.claimed(item)
	if f.learnWork(item, claimed, false); !f.HasEffect(item) {
		if !item.Claims {
			claimed = nil
		}
		f.learnWork(item, claimed, true)
	}
	for _, c := range slices.Concat(item.During...) {
		if f.IsLockTable(c.Table) && !f.IsBackground(c.Table) {
			q.tables[c.Table] = true
		}
	}
	q.learnMarks(item)
	return q
}

// IsQueue reports whether a table belongs to the queue.
func (f *Filter) IsQueue(table string) bool {
	_, isTable := f.books.queues[place{table, false}]
	_, isKey := f.books.queues[place{table, true}]
	return isTable || isKey || f.books.excuse(contents.Change{Table: table}, "") != ""
}

// HasEffect reports whether the worker has changed anything that counts.
func (f *Filter) HasEffect(item Item) bool {
	end, loaded := f.Rows(State{Changes: item.End}), f.Rows(State{Changes: item.Loaded})
	return servicelog.CompareExactly(end, loaded) != nil
}

// claimed returns the first state in which the worker has changed the queue, or nil if that is the end.
func (q *Queue) claimed(item Item) Changes {
	for _, state := range item.During {
		if now := q.marks(state); !maps.Equal(now, q.marks(item.Loaded)) && !maps.Equal(now, q.marks(item.End)) {
			return state
		}
	}
	return nil
}

// learnWork finds the amounts and the future times in the queue's rows that the work changes, as when orders are their
// own queue. What the claim changes is bookkeeping, and so is a number that rises by one, unless counts is set.
func (f *Filter) learnWork(item Item, claimed Changes, counts bool) {
	rowIn := func(all Changes, like contents.Change, otherwise contents.Row) contents.Row {
		if i := slices.IndexFunc(all, func(c contents.Change) bool { return SameRow(c, like) }); i >= 0 {
			return flattenRow(all[i].New)
		}
		return otherwise
	}
	for _, c := range flatten(item.End) {
		work, isQueue := f.books.queues[placeOf(c)]
		loaded := rowIn(item.Loaded, c, c.Old)
		for name, value := range c.New {
			byWork := isQueue && loaded[name] != value && rowIn(claimed, c, loaded)[name] == loaded[name]
			isAmount := isNumber(loaded[name]) && isNumber(value) && (counts || rise(contents.Change{Old: loaded, New: c.New}, name) != 1)
			if t, _ := timeOf(value, item.Time); byWork && (isAmount || t.Sub(item.Time) > longestDeadline) {
				work = with(work, columnOf(c, name).name, true)
				f.books.queues[placeOf(c)] = work
			}
		}
	}
}

func (q *Queue) marks(changes Changes) map[mark]bool {
	all := map[mark]bool{}
	for _, c := range flatten(changes) {
		if !q.tables[c.Table] || c.New == nil || c.Expires {
			continue
		}
		for name, value := range valuesOf(c) {
			if all[mark{columnOf(c, name), ""}] = true; !isKey(c, name) && !isTime(value) && len(value) < 2*longID {
				all[mark{columnOf(c, name), value}] = true
			}
		}
	}
	return all
}

func (q *Queue) learnMarks(item Item) {
	end := q.marks(item.End)
	for _, state := range append([]Changes{item.Loaded}, item.During...) {
		if earlier := q.marks(state); !maps.Equal(earlier, end) {
			maps.Copy(q.pending, earlier)
			q.finished = maps.Clone(end)
			maps.DeleteFunc(q.finished, func(m mark, _ bool) bool { return earlier[m] })
		}
	}
	q.LearnEnd(item.End)
}

// LearnEnd takes the changes after further undisturbed items. It forgets the marks that they contradict.
func (q *Queue) LearnEnd(changes Changes) {
	end := q.marks(changes)
	maps.DeleteFunc(q.pending, func(m mark, _ bool) bool { return end[m] })
	maps.DeleteFunc(q.finished, func(m mark, _ bool) bool { return !end[m] })
}

// Visible reports whether the data tells a finished item from an unfinished one.
func (q *Queue) Visible() bool { return len(q.pending)+len(q.finished) > 0 }

// Pending returns the table of each row that shows an unfinished item, sorted.
func (q *Queue) Pending(changes Changes) (tables []string) {
	for _, c := range changes {
		if slices.ContainsFunc(slices.Collect(maps.Keys(q.marks(Changes{c}))), func(m mark) bool { return q.pending[m] }) {
			tables = append(tables, c.Table)
		}
	}
	slices.Sort(tables)
	return tables
}

// Finished reports whether the queue looks as it does after undisturbed items. An item that waits for a
// retry may be neither pending nor finished.
func (q *Queue) Finished(changes Changes) bool {
	now := q.marks(changes)
	return q.Pending(changes) == nil && !slices.ContainsFunc(slices.Collect(maps.Keys(q.finished)), func(m mark) bool { return !now[m] })
}
