package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Succession describes the second request of a serial run.
type Succession struct {
	Calls servicelog.Calls // with their results
	// OwnRows has the tables in which each of the two requests leaves the rows alone that the other adds or changes.
	// The names have the spelling of [schema.Fold].
	OwnRows map[string]bool
}

// learnResults labels the calls of each profile, and compares each request with its runs after another.
// runs has the serial runs, and all their prefixes.
func (m *Model) learnResults(runs []Run) {
	alone := slices.DeleteFunc(slices.Clone(runs), func(run Run) bool { return len(run.Requests) != 1 })
	alone = append(alone, m.firstTries.runs...)
	for _, trace := range m.Traces.byRequest {
		alone = append(alone, trace.Run)
	}
	m.Results.alone = variationsIn(alone)
	m.Results.afterOthers = variationsIn(slices.DeleteFunc(slices.Clone(runs), func(run Run) bool { return !run.usesEachCopyOnce() }))
	for j := range m.Requests {
		p := &m.Requests[j]
		m.Results.Label(p.All())
		p.After = map[int]Succession{}
		for i := range m.Requests {
			if m.showsSuccession(i, j) {
				p.After[i] = m.succession(i, j)
			}
		}
	}
}

// showsSuccession reports whether a serial run shows what request j would do right after the answer to request i.
// The run must use both copies, whose calls are numbered apart. It must have no queued work, which a story delays.
func (m *Model) showsSuccession(i, j int) bool {
	queuesWork := m.Requests[i].Work != nil || m.Requests[j].Work != nil
	return m.Serial(i, j).usesEachCopyOnce() && !queuesWork
}

func (r Run) usesEachCopyOnce() bool {
	return len(r.Requests) == 2 && r.Requests[0].Copy != r.Requests[1].Copy
}

func (m *Model) succession(i, j int) Succession {
	run := m.Serial(i, j)
	s := Succession{Calls: m.Interpret(run.Calls).Of(run.Requests[1].Copy), OwnRows: map[string]bool{}}
	m.Results.Label(s.Calls)
	for _, change := range run.Changes {
		name := schema.Fold(change.Table)
		if _, known := s.OwnRows[name]; !known {
			s.OwnRows[name] = m.keepToOwnRows(i, j, name)
		}
	}
	return s
}

// keepToOwnRows reports whether requests i and j change different rows of a table, and do the same in turn as they do alone.
// If j is refused after i, it may change none.
func (m *Model) keepToOwnRows(i, j int, table string) bool {
	first, firstLasts := m.Traces.byRequest[i].olderRows(table)
	second, secondLasts := m.Traces.byRequest[j].olderRows(table)
	isInSecond := func(row string) bool { return slices.Contains(second, row) }
	if !firstLasts || !secondLasts || slices.ContainsFunc(first, isInSecond) {
		return false
	}
	rowsOf := func(order ...int) []servicelog.Row {
		return slices.DeleteFunc(slices.Clone(m.Serials.Rows(order...)), func(r servicelog.Row) bool { return !schema.Same(r.Table, table) })
	}
	countOf := func(order ...int) int { return len(changesIn(m.Serial(order...).Changes, table)) }
	want := rowsOf(i)
	count := countOf(i) // the compared rows lack an ignored table, which may still decide something
	if isRefused := m.Serials.firstView(i, j).Answers[1].Outcome != servicelog.Done; !isRefused || countOf(i, j) != count {
		want = slices.Concat(want, rowsOf(j))
		count += countOf(j)
	}
	return countOf(i, j) == count && servicelog.CompareExactly(want, rowsOf(i, j)) == nil
}

// olderRows returns the keys of the rows in a table that existed before the request, and that it has changed.
// lasts is false if the request has taken a change back, as it does with the row of a lock.
func (o Trace) olderRows(table string) (keys []string, lasts bool) {
	var changes []contents.Change
	for _, state := range o.States() {
		now := changesIn(state.Changes, table)
		if len(now) < len(changes) {
			return nil, false
		}
		changes = now
	}
	for _, c := range changes {
		if c.Old == nil {
			continue
		}
		key := "" // all rows of a table without a key count as one
		for _, column := range c.Key {
			key += c.Old[column] + "\x00"
		}
		keys = append(keys, key)
	}
	return keys, true
}

func changesIn(all []contents.Change, table string) (some []contents.Change) {
	for _, c := range all {
		if schema.Same(c.Table, table) {
			some = append(some, c)
		}
	}
	return some
}
