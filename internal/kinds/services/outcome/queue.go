package outcome

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Item is what one undisturbed worker has shown with one item.
type Item struct {
	Loaded Changes   // after the load
	During []Changes // before each call of the worker
	End    Changes
	Polled []string // the tables and keys that an idle worker names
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

var (
	queueName = regexp.MustCompile(`(?i)job|queue|task|outbox|inbox|message`)
	// recordName matches the tables in which workers write about themselves.
	recordName = regexp.MustCompile(`(?i)(^|[^a-z])(attempt|retry|retries|heartbeat|offset|cursor|checkpoint|(job|task|worker|queue)_?(log|history|event|execution|stat))s?($|[^a-z])|^stat:`)
	// outputName matches those of them that are the work if a worker changes nothing else.
	outputName = regexp.MustCompile(`(?i)log|history|event|execution|result|stats`)
	// libraryKey matches the same among the keys that share their prefix with a queue.
	libraryKey  = regexp.MustCompile(`(?i):(completed|finished|succeeded|failed|events|results?|stats?|metrics|meta|workers?|stall\w*|marker|wip)($|:)`)
	stateColumn = regexp.MustCompile(`(?i)stat(e|us)|done|finished|complete|processed`)
	queueNumber = regexp.MustCompile(`(?i)attempt|tries|retr|deliver|fail|error|progress|priority|score`)
)

// sameLibrary reports whether a table seems to belong to the library of a queue, by its schema or its prefix.
func sameLibrary(table, queue string) bool {
	if prefix, _, isKey := strings.Cut(queue, ":"); isKey {
		return strings.HasPrefix(table, prefix+":") && libraryKey.MatchString(table)
	}
	schema, _, hasSchema := strings.Cut(queue, ".")
	return hasSchema && strings.HasPrefix(table, schema+".") && queueName.MatchString(table)
}

// LearnQueue makes the filter leave out the bookkeeping of a queue. It must have learnt the locks.
func (f *Filter) LearnQueue(item Item) *Queue {
	f.amounts, f.queues = map[string][]string{}, map[place]bool{}
	q := &Queue{map[string]bool{}, map[mark]bool{}, map[mark]bool{}}
	for _, c := range item.Loaded {
		if placeOf(c).isKey || queueName.MatchString(c.Table) || slices.Contains(item.Polled, c.Table[strings.LastIndex(c.Table, ".")+1:]) {
			q.tables[c.Table], f.amounts[c.Table], f.queues[placeOf(c)] = true, nil, true
		}
	}
	var records []string
	for _, c := range item.End {
		ofLibrary := slices.ContainsFunc(slices.AppendSeq(slices.Clone(item.Polled), maps.Keys(q.tables)), func(queue string) bool { return sameLibrary(c.Table, queue) })
		if !q.tables[c.Table] && c.Server != servicelog.API && (ofLibrary || recordName.MatchString(c.Table)) {
			records, f.amounts[c.Table], f.queues[placeOf(c)] = append(records, c.Table), nil, true
		}
	}
	f.learnAmounts(item, q.claimed(item))
	if !f.HasEffect(item) { // then a count in the item's own row is the work, even if it comes first
		f.learnAmounts(item, nil)
	}
	nothingElse := !f.HasEffect(item)
	for _, table := range records {
		if q.tables[table] = !nothingElse || !outputName.MatchString(table); !q.tables[table] {
			delete(f.amounts, table)
			delete(f.left, table)
		}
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
	_, ok := f.amounts[table]
	return ok
}

// HasEffect reports whether the worker has changed anything that counts.
func (f *Filter) HasEffect(item Item) bool {
	return servicelog.Compare(f.Rows(item.End), f.Rows(item.Loaded)) != nil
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

// learnAmounts finds the numbers in the rows of the queue that the work itself changes, as when the orders
// are their own queue. Those that have changed with the claim count attempts.
func (f *Filter) learnAmounts(item Item, claimed Changes) {
	rowIn := func(all Changes, like contents.Change, otherwise contents.Row) contents.Row {
		if i := slices.IndexFunc(all, func(c contents.Change) bool { return identity(c) == identity(like) }); i >= 0 {
			return all[i].New
		}
		return otherwise
	}
	for _, c := range item.End {
		if _, inQueue := f.amounts[c.Table]; !inQueue || recordName.MatchString(c.Table) || libraryKey.MatchString(c.Table) {
			continue
		}
		loaded := rowIn(item.Loaded, c, c.Old)
		for name, value := range c.New {
			byWork := loaded[name] != value && rowIn(claimed, c, loaded)[name] == loaded[name]
			if byWork && isAmount(name, loaded[name]) && isAmount(name, value) && !queueNumber.MatchString(name) && !stateColumn.MatchString(name) {
				f.amounts[c.Table] = append(f.amounts[c.Table], name)
			}
		}
	}
}

// withoutBookkeeping returns a change of a queue with only its amounts. ok is false if it has none.
func (f *Filter) withoutBookkeeping(c contents.Change) (_ contents.Change, ok bool) {
	amounts, inQueue := f.amounts[c.Table]
	if !inQueue || !f.queues[placeOf(c)] { // a rare timer in a worker may move a timestamp at any moment
		return c, f.amounts == nil || !OnlyTimes(c)
	}
	if amounts == nil {
		f.left[c.Table] = isQueue
	}
	for _, row := range []*contents.Row{&c.Old, &c.New} {
		*row = maps.Clone(*row)
		maps.DeleteFunc(*row, func(name, _ string) bool { return !slices.Contains(amounts, name) })
	}
	return c, len(c.New) > 0
}

func (q *Queue) marks(changes Changes) map[mark]bool {
	all := map[mark]bool{}
	for _, c := range flatten(changes) {
		if !q.tables[c.Table] || c.New == nil || c.Expires {
			continue
		}
		for name, value := range valuesOf(c) {
			if all[mark{columnOf(c, name), ""}] = true; value == "true" || value == "false" || stateColumn.MatchString(name) && len(value) < 2*longID {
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
			maps.DeleteFunc(q.finished, func(m mark, _ bool) bool { return earlier[m] || isTime(m.value) })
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
