package outcome

import (
	"maps"
	"regexp"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// kind is a table. Its keys with an expiry are apart from the others, because a lock and its data may have one pattern.
type kind struct {
	table   string
	expires bool
}

func kindOf(c contents.Change) kind { return kind{c.Table, c.Expires} }

// locks has what requests write while they work, and take back before they end.
type locks struct {
	tables    map[kind]bool
	removed   map[kind]bool // the tables in which a release leaves nothing behind
	columns   map[column]bool
	leases    map[string]time.Duration // by table: the expiry of keys that stand for work in progress
	deadlines map[column]bool          // timestamps that end a lease
}

func newLocks() locks {
	return locks{map[kind]bool{}, map[kind]bool{}, map[column]bool{}, map[string]time.Duration{}, map[column]bool{}}
}

var (
	lockTable  = regexp.MustCompile(`(?i)(^|[^bc])locks?($|[^a-z])|(^|[^e])lease|mutex`)
	lockColumn = regexp.MustCompile(`(?i)(^|[^bc])lock|(^|[^e])lease|owner|holder|busy|progress|processing|running|claim|expire|until`)
)

// longestDeadline tells the end of a lease from other times in the future.
const longestDeadline = time.Hour

// State is the changes at one moment of a request.
type State struct {
	Changes Changes
	Time    time.Time
}

// Lease is what is left of the leases that a request holds.
type Lease struct {
	Left  time.Duration
	InRow bool // one is a timestamp, which only real time can end
}

// LearnLocks compares a state in the middle of a request with the changes at its end. It returns the
// number of locks in that state.
func (l locks) LearnLocks(middle State, end Changes) (held int) {
	finals, lasting := map[string]contents.Change{}, map[kind]bool{}
	for _, c := range flatten(end) {
		finals[identity(c)], lasting[kindOf(c)] = c, true
	}
	for _, c := range flatten(middle.Changes) {
		final, changed := finals[identity(c)]
		if !changed {
			final.New = c.Old
		}
		if c.New == nil || c.Server == servicelog.API || c.Table == contents.Schema || maps.Equal(c.New, final.New) {
			continue
		}
		lasts := lasting[kindOf(c)]
		isLock := c.Old == nil && !lasts || lockTable.MatchString(c.Table)
		l.tables[kindOf(c)] = l.tables[kindOf(c)] || isLock
		l.removed[kindOf(c)] = l.removed[kindOf(c)] || isLock && !lasts
		if c.Left > 0 && (!final.Expires || final.Left > 2*c.Left) {
			l.leases[c.Table] = max(l.leases[c.Table], c.Left)
		}
		for name, value := range valuesOf(c) {
			if value == final.New[name] || c.Expires {
				continue
			}
			t, _ := timeOf(value, middle.Time)
			if left := t.Sub(middle.Time); left > 0 && left < longestDeadline && (isLock || lockColumn.MatchString(name)) {
				l.deadlines[columnOf(c, name)] = true
			}
			if isUpdate(c) && final.New[name] == c.Old[name] && lockColumn.MatchString(name) {
				l.columns[columnOf(c, name)], isLock = true, true
			}
		}
		if isLock {
			held++
		}
	}
	return held
}

// identity is the same for all changes of one row.
func identity(c contents.Change) string {
	parts, values := []string{c.Server, c.Table}, valuesOf(c)
	for _, name := range c.Key {
		parts = append(parts, values[name])
	}
	return strings.Join(parts, "\x00")
}

// LearnLease takes a key that is never released for a lock.
func (l locks) LearnLease(c contents.Change) { l.leases[c.Table] = max(l.leases[c.Table], c.Left) }

// IsLockTable reports whether a table has nothing but locks.
func (l locks) IsLockTable(table string) bool {
	return l.tables[kind{table, true}] || l.tables[kind{table, false}]
}

// Expiring reports whether a change is a lease that the server ends.
func (l locks) Expiring(c contents.Change) bool { return c.Left > 0 && c.Left <= 2*l.leases[c.Table] }

// Lease returns the leases in a state.
func (l locks) Lease(s State) (lease Lease) {
	for _, c := range flatten(s.Changes) {
		if l.Expiring(c) {
			lease.Left = max(lease.Left, c.Left)
		}
		for name, value := range c.New {
			if !l.deadlines[columnOf(c, name)] {
				continue
			}
			// The extra second is for code that compares whole seconds.
			if t, _ := timeOf(value, s.Time); t.After(s.Time) {
				lease = Lease{max(lease.Left, t.Sub(s.Time)+time.Second), true}
			}
		}
	}
	return lease
}

// IsTaken reports whether a change is a lock that is taken, perhaps in a row that has data too.
func (l locks) IsTaken(c contents.Change) bool {
	for name := range valuesOf(c) {
		if c.New != nil && (l.removed[kindOf(c)] || l.columns[columnOf(c, name)]) {
			return true
		}
	}
	return false
}

// Leftover says whether a change is a lock that was not released, and what ends it.
type Leftover int

// Kinds of leftovers.
const (
	NoLock  Leftover = iota
	Endless          // nothing ends it
	Stamped          // it has a time, from which the service may count a lease
	Leased
)

// Leftover returns what a change is after all requests have ended. A row that has data too is NoLock.
func (f *Filter) Leftover(c contents.Change) Leftover {
	isLock, end := f.removed[kindOf(c)], Endless
	for name, value := range valuesOf(flatten(Changes{c})[0]) {
		if c.Expires || f.deadlines[columnOf(c, name)] {
			end = Leased
		} else if isTime(value) {
			end = max(end, Stamped)
		}
		isLock = isLock || f.columns[columnOf(c, name)]
	}
	if !isLock || c.New == nil || len(f.Rows(Changes{c})) > 0 {
		return NoLock
	}
	return end
}

// HasTime reports whether a change has written a timestamp, from which a service may count a lease.
func HasTime(c contents.Change) bool {
	for _, value := range valuesOf(flatten(Changes{c})[0]) {
		if isTime(value) {
			return true
		}
	}
	return false
}

// Ignores reports whether --ignore names a whole database, and remembers that for Notes.
func (f *Filter) Ignores(database string) bool {
	f.skips(contents.Change{Table: database}, "")
	if f.left[database] != isIgnored {
		delete(f.left, database)
	}
	return f.left[database] == isIgnored
}
