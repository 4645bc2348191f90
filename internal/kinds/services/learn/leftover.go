package learn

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
	Name        string        // equal for stories that leave equal data
	Lease       time.Duration // what is left of a lease in a row
	StampedLock bool          // a lock may have a lease that cannot be read
	StampedRow  bool          // a row of work in progress has a timestamp, which may be a lease
	Swept       bool          // idle copies poll the table of an unfinished row, so a sweeper may finish the work
}

// Leftover returns what a story has left so far.
func (m *Model) Leftover(s *Story) Leftover {
	i, l := s.Requests[0].Index, m.Log(s)
	left := Leftover{StampedLock: m.Unreadable}
	if lease := m.Filter.Lease(s.State); lease.InRow {
		left.Lease = lease.Left
	}
	name := sha256.New()
	fmt.Fprint(name, i)
	for _, r := range l.Rows {
		fmt.Fprint(name, r.Table, r.Change, r.Values)
	}
	differences := servicelog.Compare(m.rowsOf(i), l.Rows)
	isHalfway := map[string]bool{}
	for _, d := range differences {
		isHalfway[d.Table] = len(d.Extra) > 0
	}
	locks := l.Calls.With(servicelog.Locks)
	for _, c := range s.Changes {
		names := func(call *servicelog.Call) bool { return slices.Contains(call.Objects, c.Table) }
		halfway := isHalfway[c.Table]
		locked := slices.ContainsFunc(locks, func(lock *servicelog.Call) bool { return !lock.UntilCommit && names(lock) })
		fmt.Fprint(name, c.Table)
		left.StampedLock = left.StampedLock || m.Filter.Leftover(c) == normalize.Stamped
		left.StampedRow = left.StampedRow || (halfway || locked) && normalize.HasTime(c)
		left.Swept = left.Swept || halfway && normalize.HasTime(c) && slices.ContainsFunc(m.Polls, names)
	}
	left.Name = string(name.Sum(nil))
	return left
}

// Worked reports whether a request alone has done its work, given the changes afterwards.
func (m *Model) Worked(r Request, changes normalize.Changes) bool {
	return r.Outcome == servicelog.Done && (m.Filter.Counts(changes...) || len(m.rowsOf(r.Index)) == 0)
}
