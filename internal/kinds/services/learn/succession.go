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
	// OwnRows has the tables in which each of the two requests only adds rows, and leaves the rows of the other alone.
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
	m.Results.learn(alone)
	m.Results.learn(slices.DeleteFunc(slices.Clone(runs), func(run Run) bool { return !run.usesEachCopyOnce() }))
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

// keepToOwnRows reports whether requests i and j only add rows to a table, and add the same rows in turn as they do alone.
// If j is refused after i, it may add none.
func (m *Model) keepToOwnRows(i, j int, table string) bool {
	if !m.Traces.byRequest[i].onlyAdds(table) || !m.Traces.byRequest[j].onlyAdds(table) {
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

// onlyAdds reports whether the request has at no moment changed an older row of a table, or removed one of its own.
func (o Trace) onlyAdds(table string) bool {
	added := 0
	for _, state := range o.States() {
		changes := changesIn(state.Changes, table)
		if len(changes) < added || slices.ContainsFunc(changes, func(c contents.Change) bool { return c.Old != nil }) {
			return false
		}
		added = len(changes)
	}
	return true
}

func changesIn(all []contents.Change, table string) (some []contents.Change) {
	for _, c := range all {
		if schema.Same(c.Table, table) {
			some = append(some, c)
		}
	}
	return some
}
