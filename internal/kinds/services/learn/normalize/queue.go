package normalize

import (
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Queue decides from the stored data whether the items of a queue are finished. It learns from an undisturbed item:
// if jobs.state went from "new" through "running" to "done", then "new" and "running" mean pending, and "done" means finished.
type Queue struct {
	tables   map[string]bool
	pending  map[mark]bool // the marks that only unfinished items have
	finished map[mark]bool // the marks that only finished items have
}

// mark is the fact that a value was written to a column of the queue.
type mark struct {
	column
	value string // "" stands for any value
}

func newQueue(tables map[string]bool) *Queue {
	return &Queue{tables: tables, pending: map[mark]bool{}, finished: map[mark]bool{}}
}

// marks returns the marks that changes have left in the queue's tables.
func (q *Queue) marks(changes Changes) map[mark]bool {
	all := map[mark]bool{}
	for _, c := range flatten(changes) {
		if !q.tables[c.Table] || c.New == nil || c.Expires {
			continue
		}
		for name, value := range valuesOf(c) {
			at := columnOf(c, name)
			all[mark{column: at}] = true
			variesByItem := isKey(c, name) || isTime(value) || len(value) >= 2*longID
			if !variesByItem {
				all[mark{column: at, value: value}] = true
			}
		}
	}
	return all
}

// claimed returns the first state in which item looks neither newly loaded nor finished, or nil if there is no such state.
func (q *Queue) claimed(item Item) Changes {
	loaded := q.marks(item.Loaded)
	end := q.marks(item.End)
	for _, state := range item.During {
		if now := q.marks(state); !maps.Equal(now, loaded) && !maps.Equal(now, end) {
			return state
		}
	}
	return nil
}

// learnMarks learns which marks show a pending item, and which a finished one. Pending marks are gone after the work.
// Finished marks come from the worker's last change to the queue.
func (q *Queue) learnMarks(item Item) {
	end := q.marks(item.End)
	for _, state := range append([]Changes{item.Loaded}, item.During...) {
		earlier := q.marks(state)
		if maps.Equal(earlier, end) {
			continue
		}
		maps.Copy(q.pending, earlier)
		q.finished = maps.Clone(end)
		maps.DeleteFunc(q.finished, func(m mark, _ bool) bool { return earlier[m] })
	}
	q.LearnEnd(item.End)
}

// LearnEnd forgets the marks that changes contradict. In changes, all items must have finished undisturbed.
func (q *Queue) LearnEnd(changes Changes) {
	end := q.marks(changes)
	maps.DeleteFunc(q.pending, func(m mark, _ bool) bool { return end[m] })
	maps.DeleteFunc(q.finished, func(m mark, _ bool) bool { return !end[m] })
}

// Visible reports whether finished and unfinished items look different in the stored data.
func (q *Queue) Visible() bool { return len(q.pending)+len(q.finished) > 0 }

// Pending returns one table name for each row in changes that belongs to an unfinished item. The names are sorted.
func (q *Queue) Pending(changes Changes) (tables []string) {
	for _, c := range changes {
		if q.isPending(c) {
			tables = append(tables, c.Table)
		}
	}
	slices.Sort(tables)
	return tables
}

func (q *Queue) isPending(c contents.Change) bool {
	for m := range q.marks(Changes{c}) {
		if q.pending[m] {
			return true
		}
	}
	return false
}

// Finished reports whether the queue looks as it does after undisturbed items have finished.
// An item that waits for a retry may be neither pending nor finished.
func (q *Queue) Finished(changes Changes) bool {
	now := q.marks(changes)
	for m := range q.finished {
		if !now[m] {
			return false
		}
	}
	return !slices.ContainsFunc(changes, q.isPending)
}
