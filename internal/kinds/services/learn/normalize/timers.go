package normalize

import (
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// timers knows the rows that copies change while they get no requests, such as heartbeats.
type timers struct {
	updated map[string]map[string]bool // the updated columns, by the likeness of their row
	common  map[string]contents.Row    // by table, the values that all added or removed rows share
	rows    map[string]int             // by table, the number of added or removed rows; 0 if rows were only updated
	seen    map[string]Changes         // by table, the changes from which the above was learnt
}

func newTimers() timers {
	return timers{
		updated: map[string]map[string]bool{},
		common:  map[string]contents.Row{},
		rows:    map[string]int{},
		seen:    map[string]Changes{},
	}
}

// likeness identifies the row of c across restarts. A long key is reduced to its pattern, because a copy may generate
// a new key each time it starts.
func likeness(c contents.Change) string {
	parts := strings.Split(identity(c), "\x00")
	for i, part := range parts {
		if len(part) >= 2*longID {
			parts[i] = contents.Pattern(part)
		}
	}
	return strings.Join(parts, "\x00")
}

// LearnTimers records the changes that idle copies have made, so that comparisons leave out similar changes.
func (f *Filter) LearnTimers(idle State) {
	f.learnIdle(idle.expanded().Changes)
	f.unlearnTimers(f.IsQueueStatus)
}

// unlearnTimers takes back what the chosen changes have taught about their tables as a whole.
func (t timers) unlearnTimers(isChosen func(contents.Change) bool) {
	all := slices.Concat(slices.Collect(maps.Values(t.seen))...)
	clear(t.seen)
	clear(t.rows)
	clear(t.common)
	t.learnIdle(slices.DeleteFunc(all, isChosen))
}

func (t timers) learnIdle(changes Changes) {
	for _, c := range changes {
		t.seen[c.Table] = append(t.seen[c.Table], c)
		if isUpdate(c) {
			t.learnUpdated(c)
		} else {
			t.learnAddedOrRemoved(c)
		}
	}
}

func (t timers) learnUpdated(c contents.Change) {
	if !t.IsBackground(c.Table) {
		t.rows[c.Table] = 0
	}
	row := likeness(c)
	for name := range valuesOf(c) {
		t.updated[row] = with(t.updated[row], columnOf(c, name).name, !isKey(c, name))
	}
}

func (t timers) learnAddedOrRemoved(c contents.Change) {
	row := wholeOf(c)
	t.rows[c.Table]++
	if t.common[c.Table] == nil {
		t.common[c.Table] = maps.Clone(row)
	}
	maps.DeleteFunc(t.common[c.Table], func(name, value string) bool { return row[name] != value || isTime(value) })
}

// IsBackground reports whether idle copies change table.
func (t timers) IsBackground(table string) bool {
	_, changed := t.rows[table]
	return changed
}

// isTimer reports whether idle copies also change the named column of c. An empty name stands for the whole row.
func (t timers) isTimer(c contents.Change, name string) bool {
	if !t.IsBackground(c.Table) {
		return false
	}
	if name != "" {
		return t.updated[likeness(c)][columnOf(c, name).name]
	}
	for name, value := range t.common[c.Table] {
		// A single row cannot show which values are constant, so the look of the value must decide.
		mayVary := t.rows[c.Table] == 1 && mayDifferByCopy(c, name, value)
		if wholeOf(c)[name] != value && !mayVary {
			return false
		}
	}
	return t.common[c.Table] != nil
}

// mayDifferByCopy reports whether value may depend on which copy wrote it. Examples are a process id and the name "A".
func mayDifferByCopy(c contents.Change, name, value string) bool {
	isContentOfKey := name != contents.KeyColumn && placeOf(c).isKey
	return hasDigit(value) || len(value) == 1 || isContentOfKey
}
