package normalize

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file separates a queue's bookkeeping, such as the state of a job, from the work that the job does.

// Item records how one undisturbed worker has processed one item of its queue.
type Item struct {
	Loaded Changes   // after the load has put the item into the queue
	During []Changes // before each call of the worker
	End    Changes   // after the worker has finished
	Time   time.Time // when End was read
	Polled []string  // the tables and keys in the calls of an idle worker
	Taken  []string  // the tables and keys in the worker's first call for the item
	Claims bool      // that first call is a write
}

// place identifies an SQL table, or a key in Redis or etcd. A table and a key may have the same name.
type place struct {
	table string
	isKey bool
}

func placeOf(c contents.Change) place {
	return place{table: c.Table, isKey: slices.Contains(c.Key, contents.KeyColumn)}
}

// bookkeeping knows the tables and keys in which a queue tracks its items.
type bookkeeping struct {
	queues  map[place]map[string]bool // for each place of the queue, the columns that contain work and so still count
	presets []preset
}

// excuse returns the reason to leave out the named column of c as bookkeeping, or "". An empty name stands for the whole row.
func (b bookkeeping) excuse(c contents.Change, name string) string {
	for _, p := range b.presets {
		if p.owns(c.Table) || p.ownsExpiring(c) {
			return p.reason()
		}
	}
	work, inQueue := b.queues[placeOf(c)]
	switch {
	case !inQueue:
		return ""
	case len(work) == 0:
		return isQueue
	case name == "" || work[columnOf(c, name).name] || isKey(c, name):
		return ""
	}
	return isQueue
}

// findBookkeeping locates the queue of item. A table that the load has written belongs to the queue if the worker
// looks there for items, or if the worker removes the loaded row.
func findBookkeeping(item Item) bookkeeping {
	queues := map[place]map[string]bool{}
	searched := slices.Concat(item.Polled, item.Taken)
	var loaded []string
	for _, c := range item.Loaded {
		isSearched := slices.ContainsFunc(searched, func(table string) bool { return schema.Same(table, c.Table) })
		isConsumed := c.Old == nil && indexOfRow(item.End, c) < 0
		if isSearched || isConsumed {
			queues[placeOf(c)] = nil
		}
		loaded = append(loaded, c.Table)
	}
	return bookkeeping{queues: queues, presets: presetsFor(slices.Concat(searched, loaded)...)}
}

// tables returns the queue's own tables, and the tables of presets that item has changed.
func (b bookkeeping) tables(item Item) map[string]bool {
	tables := map[string]bool{}
	for _, c := range slices.Concat(item.Loaded, item.End) {
		_, inQueue := b.queues[placeOf(c)]
		if inQueue || b.excuse(c, "") != "" {
			tables[c.Table] = true
		}
	}
	return tables
}

// LearnQueue finds the queue that item went through, and makes the filter leave out that queue's bookkeeping.
// LearnLocks must have run before.
func (f *Filter) LearnQueue(item Item) *Queue {
	f.books = findBookkeeping(item)
	for _, c := range item.Loaded {
		if f.IsQueueStatus(c) { // a heartbeat during the load is no item
			delete(f.books.queues, placeOf(c))
		}
	}
	f.unlearnTimers(f.IsQueueStatus) // a heartbeat must not excuse the application's keys of the same pattern
	q := newQueue(f.books.tables(item))

	claimed := q.claimed(item)
	f.books.learnWork(item, claimed, false)
	if !f.HasEffect(item) {
		// A number that rises by one usually counts attempts. Here nothing else has changed, so that number is the work.
		if !item.Claims {
			claimed = nil // the worker takes an item by reading it, so its first write is already work
		}
		f.books.learnWork(item, claimed, true)
	}

	for _, c := range slices.Concat(item.During...) {
		if f.IsLockTable(c.Table) && !f.IsBackground(c.Table) {
			q.tables[c.Table] = true
		}
	}
	q.learnMarks(item)
	return q
}

// IsQueue reports whether table belongs to the queue.
func (f *Filter) IsQueue(table string) bool {
	_, asTable := f.books.queues[place{table: table, isKey: false}]
	_, asKey := f.books.queues[place{table: table, isKey: true}]
	return asTable || asKey || f.books.excuse(contents.Change{Table: table}, "") != ""
}

// IsQueueStatus reports whether c belongs to a heartbeat or a metric that the queue's preset knows by its contents.
func (f *Filter) IsQueueStatus(c contents.Change) bool {
	return slices.ContainsFunc(f.books.presets, func(p preset) bool { return p.ownsExpiring(c) })
}

// HasEffect reports whether the worker has changed anything that counts while it processed item.
func (f *Filter) HasEffect(item Item) bool {
	end := f.Rows(State{Changes: item.End})
	loaded := f.Rows(State{Changes: item.Loaded})
	return servicelog.CompareExactly(end, loaded) != nil
}

// learnWork records the columns in the queue's own rows that contain work: amounts, and times far in the future.
// If a table of orders is its own queue, for example, orders.state is bookkeeping and orders.paid is work.
//
// claimed is the state after the worker's claim, or nil. A column that the claim has changed is never work.
// A number that rises by one is work only if withCounts is true.
func (b bookkeeping) learnWork(item Item, claimed Changes, withCounts bool) {
	for _, c := range flatten(item.End) {
		at := placeOf(c)
		if _, inQueue := b.queues[at]; !inQueue {
			continue
		}
		afterLoad := rowIn(item.Loaded, c, c.Old)
		afterClaim := rowIn(claimed, c, afterLoad)
		for name, value := range c.New {
			if value == afterLoad[name] || afterClaim[name] != afterLoad[name] {
				continue
			}
			isNumeric := isNumber(afterLoad[name]) && isNumber(value)
			isCount := rise(contents.Change{Old: afterLoad, New: c.New}, name) == 1
			isAmount := isNumeric && (withCounts || !isCount)
			t, _ := timeOf(value, item.Time)
			if isAmount || t.Sub(item.Time) > longestDeadline {
				b.queues[at] = with(b.queues[at], columnOf(c, name).name, true)
			}
		}
	}
}

// rowIn returns the flattened values that the row of c has in changes, or fallback if changes lacks that row.
func rowIn(changes Changes, c contents.Change, fallback contents.Row) contents.Row {
	if i := indexOfRow(changes, c); i >= 0 {
		return flattenRow(changes[i].New)
	}
	return fallback
}

func indexOfRow(changes Changes, c contents.Change) int {
	return slices.IndexFunc(changes, func(other contents.Change) bool { return SameRow(c, other) })
}
