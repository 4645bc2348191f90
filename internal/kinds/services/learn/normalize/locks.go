package normalize

import (
	"maps"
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
	passing   map[kind]bool            // rows come and go there
	lasting   map[kind]bool            // a request leaves rows there
	columns   map[column]bool          // are set and set back; true if a call uses the column as a lock
	locked    map[column]bool          // the tables of those columns, spelt as by asCalled
	leases    map[string]time.Duration // by table: the expiry of keys that stand for work in progress
	deadlines map[column]bool          // timestamps that end a lease; true unless a request leaves a later one there
}

func newLocks() locks {
	return locks{map[kind]bool{}, map[kind]bool{}, map[column]bool{}, map[column]bool{}, map[string]time.Duration{}, map[column]bool{}}
}

// longestDeadline tells the end of a lease from other times in the future.
const longestDeadline = time.Hour

// Lease is what is left of the leases that a request holds.
type Lease struct {
	Left  time.Duration
	InRow bool // one is a timestamp, which only real time can end
}

// LearnLocks compares the states in the middle of a request with the one at its end. It returns the
// number of locks in each of them. The filter must have learnt the request's calls.
func (f *Filter) LearnLocks(middles []State, end State) (held []int) {
	finals, lasting := map[string]contents.Change{}, map[kind]bool{}
	for _, c := range flatten(end.Changes) {
		finals[identity(c)], lasting[kindOf(c)] = c, true
		// A cache comes and goes in a request that reads and then writes, but it stays in one that only reads.
		if f.lasting[kindOf(c)] = c.New != nil && !f.does(c, "", claims); f.lasting[kindOf(c)] && f.passing[kindOf(c)] {
			delete(f.leases, c.Table)
		}
	}
	for _, middle := range middles {
		n := 0
		for _, c := range flatten(middle.Changes) {
			final, changed := finals[identity(c)]
			if !changed {
				final.New = c.Old
			}
			if c.New == nil || c.Server == servicelog.API || c.Table == contents.Schema || maps.Equal(c.New, final.New) {
				continue
			}
			passes := c.Old == nil && !lasting[kindOf(c)] && !f.lasting[kindOf(c)]
			f.passing[kindOf(c)] = f.passing[kindOf(c)] || passes
			if c.Left > 0 && (!final.Expires && !f.lasting[kindOf(c)] || final.Left > 2*c.Left) {
				f.leases[c.Table] = max(f.leases[c.Table], c.Left)
			}
			if !c.Expires && f.learnColumns(c, final.New, middle.Time, end.Time) || passes {
				n++
			}
		}
		held = append(held, n)
	}
	return held
}

// learnColumns finds the columns of a row that a request sets and takes back, and reports whether there are any.
func (f *Filter) learnColumns(c contents.Change, final contents.Row, now, end time.Time) (found bool) {
	var flags []column
	timed := false
	for name, value := range valuesOf(c) {
		at := columnOf(c, name)
		t, isTime := timeOf(value, now)
		last, _ := timeOf(final[name], end)
		switch left := t.Sub(now); {
		case value == final[name] || isKey(c, name) || f.does(c, name, moves) && !isTime:
		case left > 0 && left < longestDeadline && last.Sub(t).Abs() > left/2:
			f.deadlines[at], timed = last.Before(t), true
			found = found || last.Before(t) && final != nil
		case isUpdate(c) && final[name] == c.Old[name], c.Old == nil && final != nil && final[name] == "":
			flags, timed = append(flags, at), timed || isTime
		}
	}
	for _, at := range flags {
		if isLock := timed || f.does(c, at.name, tests); isLock || !isNumber(c.New[at.name]) {
			f.columns[at], found = f.columns[at] || isLock, true
		}
	}
	f.locked[asCalled(c.Table, "")] = f.locked[asCalled(c.Table, "")] || found
	return found
}

// isLock reports whether a column of a row is a lock. The name "" asks about the whole row.
func (l locks) isLock(c contents.Change, name string) bool {
	if name == "" {
		return l.isPassing(kindOf(c)) || l.Expiring(c)
	}
	return l.columns[columnOf(c, name)] || l.deadlines[columnOf(c, name)]
}

func (l locks) isPassing(k kind) bool { return l.passing[k] && !l.lasting[k] }

// LearnLease takes a key that is never released for a lock.
func (l locks) LearnLease(c contents.Change) { l.leases[c.Table] = max(l.leases[c.Table], c.Left) }

// IsLockTable reports whether a table has nothing but locks.
func (l locks) IsLockTable(table string) bool {
	return l.isPassing(kind{table, true}) || l.isPassing(kind{table, false})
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
			if _, isDeadline := l.deadlines[columnOf(c, name)]; !isDeadline {
				continue
			}
			// The extra second is for code that compares whole seconds.
			if t, _ := timeOf(value, s.Time); t.After(s.Time) && t.Sub(s.Time) < longestDeadline {
				lease = Lease{max(lease.Left, t.Sub(s.Time)+time.Second), true}
			}
		}
	}
	return lease
}

// IsTaken reports whether a change is a lock that is taken, perhaps in a row that has data too.
func (l locks) IsTaken(c contents.Change) bool {
	for name := range valuesOf(c) {
		if c.New != nil && (l.isPassing(kindOf(c)) || l.columns[columnOf(c, name)]) {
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
	isLock, end := f.isPassing(kindOf(c)), Endless
	for name, value := range valuesOf(flatten(Changes{c})[0]) {
		if c.Expires || f.deadlines[columnOf(c, name)] {
			end = Leased
		} else if isTime(value) {
			end = max(end, Stamped)
		}
		isLock = isLock || f.columns[columnOf(c, name)]
	}
	if !isLock || c.New == nil || f.Counts(c) {
		return NoLock
	}
	return end
}
