package oracle

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Leftover describes the data after a fault has interrupted a request.
type Leftover struct {
	Name        string        // a hash that is equal for stories that leave equal data
	Lease       time.Duration // the remaining time of a lease in a row
	StampedLock bool          // a lock may have a lease that cannot be read
	StampedRow  bool          // a row of work in progress has a timestamp, which may be a lease
	Swept       bool          // idle copies poll the table of an unfinished row, so a sweeper may finish the work
}

// Leftover describes the data that s has left so far.
func (o *Oracle) Leftover(s *Story) Leftover {
	m := o.model
	l := o.Log(s)
	left := Leftover{Name: fingerprint(s, l.Rows), StampedLock: m.Unreadable}
	if lease := m.Filter.Lease(s.State); lease.InRow {
		left.Lease = lease.Left
	}
	halfway := map[string]bool{} // the tables with rows that a finished request does not leave
	for _, d := range servicelog.Compare(m.Serials.Rows(s.Requests[0].Index), l.Rows) {
		halfway[d.Table] = len(d.Extra) > 0
	}
	lastingLocks := l.Calls.With(servicelog.Locks).Where(func(lock *servicelog.Call) bool { return !lock.UntilCommit })
	for _, c := range s.Changes {
		usesTable := func(call *servicelog.Call) bool { return call.Uses(c.Table) }
		inProgress := halfway[c.Table] || slices.ContainsFunc(lastingLocks, usesTable)
		left.StampedLock = left.StampedLock || m.Filter.Leftover(c) == normalize.Stamped
		left.StampedRow = left.StampedRow || (inProgress && normalize.HasTime(c))
		if halfway[c.Table] && !left.Swept {
			left.Swept = normalize.HasTime(c) && slices.ContainsFunc(m.Timers.Polls, usesTable)
		}
	}
	return left
}

// fingerprint hashes the first request of s, the compared rows, and the names of all changed tables.
func fingerprint(s *Story, rows []servicelog.Row) string {
	hash := sha256.New()
	fmt.Fprint(hash, s.Requests[0].Index)
	for _, r := range rows {
		fmt.Fprint(hash, r.Table, r.Change, r.Values)
	}
	for _, c := range s.Changes {
		fmt.Fprint(hash, c.Table)
	}
	return string(hash.Sum(nil))
}
