package normalize

import (
	"maps"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file recognizes locks by their behaviour: a request writes a lock while it works, and takes the lock back before it ends.

// kind groups the rows of one table by whether they expire, because the keys of a lock and of its data may share a pattern.
type kind struct {
	table   string
	expires bool
}

func kindOf(c contents.Change) kind { return kind{table: c.Table, expires: c.Expires} }

// locks knows which rows and columns are locks.
type locks struct {
	transient map[kind]bool // a request has added such a row and removed it again
	// lasting has each kind that was changed at the end of a request. The value is true if the request left data there.
	lasting map[kind]bool
	// columns has each column that a request sets and resets. The value is true if the column is a lock.
	columns map[column]bool
	// deadlines has each column that says when a lease ends. The value is false if a request leaves a later time there.
	deadlines map[column]bool
	locked    map[column]bool          // the tables in which a request sets and resets a column; keyed by asCalled(table, "")
	leases    map[string]time.Duration // the longest expiry of a lock's key, by table
}

func newLocks() locks {
	return locks{
		transient: map[kind]bool{},
		lasting:   map[kind]bool{},
		columns:   map[column]bool{},
		deadlines: map[column]bool{},
		locked:    map[column]bool{},
		leases:    map[string]time.Duration{},
	}
}

// ending indexes the state at the end of a request.
type ending struct {
	rows  map[string]contents.Change // by identity
	kinds map[kind]bool              // the kinds of those rows
	time  time.Time
}

// finalOf returns the row of c as the request has left it. A row without a remaining change has its old values.
func (e ending) finalOf(c contents.Change) contents.Change {
	if final, changed := e.rows[identity(c)]; changed {
		return final
	}
	return contents.Change{New: c.Old}
}

// LearnLocks finds locks by comparing middles, the states during one request, with the state at the request's end.
// held[i] identifies the locks in middles[i]. LearnCalls must have seen the request's calls.
func (f *Filter) LearnLocks(middles []State, end State) (held [][]string) {
	final := f.learnEnding(end)
	for _, middle := range middles {
		var ids []string
		for _, c := range flatten(middle.Changes) {
			isHeld := f.learnLock(c, middle.Time, final)
			if isHeld {
				ids = append(ids, identity(c))
			}
		}
		held = append(held, ids)
	}
	return held
}

// learnEnding records which kinds of rows outlast a request, and returns an index of end.
func (f *Filter) learnEnding(end State) ending {
	e := ending{rows: map[string]contents.Change{}, kinds: map[kind]bool{}, time: end.Time}
	for _, c := range flatten(end.Changes) {
		k := kindOf(c)
		e.rows[identity(c)] = c
		e.kinds[k] = true
		f.lasting[k] = c.New != nil && !f.does(c, "", claims)
		// A cache entry looks like a lease in a request that fills and then invalidates it.
		// A request that only reads leaves the entry behind, which corrects the mistake.
		if f.lasting[k] && f.transient[k] {
			delete(f.leases, c.Table)
		}
	}
	return e
}

// learnLock records the locks in c, a change that was seen during a request at the time now.
// It reports whether the request takes back the row or one of its columns.
func (f *Filter) learnLock(c contents.Change, now time.Time, end ending) bool {
	final := end.finalOf(c)
	isStoredRow := c.New != nil && c.Server != servicelog.API && c.Table != contents.Schema
	if !isStoredRow || maps.Equal(c.New, final.New) {
		return false
	}
	k := kindOf(c)
	isTransient := c.Old == nil && !end.kinds[k] && !f.lasting[k]
	if isTransient {
		f.transient[k] = true
	}
	isReleased := !final.Expires && !f.lasting[k]
	becomesResult := final.Left > 2*c.Left // such as an idempotency key: "pending" for 30 s, then the answer for a day
	if c.Left > 0 && (isReleased || becomesResult) {
		f.LearnLease(c)
	}
	if c.Expires {
		return isTransient
	}
	hasResetColumn := f.learnColumns(c, final.New, now, end.time)
	return hasResetColumn || isTransient
}

// learnColumns records the columns of c that a request sets and takes back, and reports whether there are any.
// c was seen at the time now, and final is the same row at the time end.
//
// A column that is reset is a lock only if a time is set along with it, as in (locked_by, locked_at),
// or if a write tests the column, as in "SET busy = 1 WHERE busy = 0".
func (f *Filter) learnColumns(c contents.Change, final contents.Row, now, end time.Time) (found bool) {
	var flags []column
	hasTime := false
	for name, value := range valuesOf(c) {
		during, isTime := timeOf(value, now)
		isAmount := !isTime && f.does(c, name, moves)
		if value == final[name] || isKey(c, name) || isAmount {
			continue
		}
		after, _ := timeOf(final[name], end)
		left := during.Sub(now)
		isDeadline := mayBeLease(left) && after.Sub(during).Abs() > left/2
		switch {
		case isDeadline:
			isReleased := after.Before(during)
			f.deadlines[columnOf(c, name)] = isReleased
			hasTime = true
			if isReleased && final != nil {
				found = true
			}
		case isReset(c, name, final):
			flags = append(flags, columnOf(c, name))
			hasTime = hasTime || isTime
		}
	}
	for _, at := range flags {
		actsAsLock := hasTime || f.does(c, at.name, tests)
		if actsAsLock || !isNumber(c.New[at.name]) {
			f.columns[at] = f.columns[at] || actsAsLock
			found = true
		}
	}
	if found {
		f.locked[asCalled(c.Table, "")] = true
	}
	return found
}

// isReset reports whether the column name has its old value again in final. In a new row, the column must end empty.
func isReset(c contents.Change, name string, final contents.Row) bool {
	if isUpdate(c) {
		return final[name] == c.Old[name]
	}
	return c.Old == nil && final != nil && final[name] == ""
}

// isLock reports whether the named column of c is a lock. An empty name stands for the whole row.
func (l locks) isLock(c contents.Change, name string) bool {
	if name == "" {
		return l.isTransient(kindOf(c)) || l.Expiring(c)
	}
	return l.columns[columnOf(c, name)] || l.deadlines[columnOf(c, name)]
}

// isTransient reports whether rows of kind k exist only while a request is working.
func (l locks) isTransient(k kind) bool { return l.transient[k] && !l.lasting[k] }

// IsLockTable reports whether whole rows of table serve as locks.
func (l locks) IsLockTable(table string) bool {
	return l.isTransient(kind{table: table, expires: true}) || l.isTransient(kind{table: table, expires: false})
}

// IsTaken reports whether c takes a lock. The same row may also contain data.
func (l locks) IsTaken(c contents.Change) bool {
	if c.New == nil {
		return false
	}
	for name := range valuesOf(c) {
		if l.isTransient(kindOf(c)) || l.columns[columnOf(c, name)] {
			return true
		}
	}
	return false
}
