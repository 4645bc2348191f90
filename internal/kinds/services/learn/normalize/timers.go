package normalize

import (
	"maps"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// timers has what idle copies change.
type timers struct {
	updated map[string]map[string]bool // the columns, by the likeness of their row
	// made has, for each table in which rows come or go, the values that all those rows have.
	made map[string]contents.Row
	rows map[string]int // the number of new rows by table; 0 if rows were only updated
}

func newTimers() timers {
	return timers{map[string]map[string]bool{}, map[string]contents.Row{}, map[string]int{}}
}

// likeness is like identity, but a generated key is like any other. A copy may get a new one when it starts.
func likeness(c contents.Change) string {
	parts := strings.Split(identity(c), "\x00")
	for i, part := range parts {
		if len(part) >= 2*longID {
			parts[i] = contents.Pattern(part)
		}
	}
	return strings.Join(parts, "\x00")
}

// LearnTimers takes the changes that idle copies have made.
func (t timers) LearnTimers(idle State) {
	for _, c := range idle.columned() {
		if isUpdate(c) {
			t.rows[c.Table] += 0
			for name := range valuesOf(c) {
				t.updated[likeness(c)] = with(t.updated[likeness(c)], columnOf(c, name).name, !isKey(c, name))
			}
			continue
		}
		if t.rows[c.Table]++; t.made[c.Table] == nil {
			t.made[c.Table] = maps.Clone(wholeOf(c))
		}
		maps.DeleteFunc(t.made[c.Table], func(name, value string) bool { return wholeOf(c)[name] != value || isTime(value) })
	}
}

// IsBackground reports whether idle copies change a table.
func (t timers) IsBackground(table string) bool {
	_, changed := t.rows[table]
	return changed
}

func (t timers) isTimer(c contents.Change, name string) bool {
	if !t.IsBackground(c.Table) {
		return false
	} else if name != "" {
		return t.updated[likeness(c)][columnOf(c, name).name]
	}
	for name, value := range t.made[c.Table] {
		// One row does not show which of its values are those of its copy.
		mayVary := t.rows[c.Table] == 1 && (hasDigit(value) || len(value) == 1 || name != contents.KeyColumn && placeOf(c).isKey)
		if wholeOf(c)[name] != value && !mayVary {
			return false
		}
	}
	return t.made[c.Table] != nil
}
