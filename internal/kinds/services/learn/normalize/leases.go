package normalize

import (
	"time"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file describes the locks that remain in a state, and what ends them. A lease is a lock that ends by itself.

// longestDeadline is the longest time for which a lease in a row may run. A timestamp further ahead is data.
const longestDeadline = time.Hour

// Lease summarizes the leases that are still running in a state.
type Lease struct {
	Left  time.Duration // until the last lease ends
	InRow bool          // at least one lease is a timestamp in a row, so only real time can end it
}

// LearnLease records that the key of c is a lock which the program leaves to expire.
func (l locks) LearnLease(c contents.Change) { l.leases[c.Table] = max(l.leases[c.Table], c.Left) }

// Expiring reports whether c is a lease that the server will end. A key that lives more than twice as long as the
// known leases of its table is data.
func (l locks) Expiring(c contents.Change) bool { return c.Left > 0 && c.Left <= 2*l.leases[c.Table] }

// Lease returns a summary of the leases that are still running in s.
func (l locks) Lease(s State) (lease Lease) {
	for _, c := range flatten(s.Changes) {
		if l.Expiring(c) {
			lease.Left = max(lease.Left, c.Left)
		}
		for name, value := range c.New {
			if _, isDeadline := l.deadlines[columnOf(c, name)]; !isDeadline {
				continue
			}
			deadline, _ := timeOf(value, s.Time)
			if left := deadline.Sub(s.Time); mayBeLease(left) {
				// The extra second is for programs that compare whole seconds.
				lease.Left = max(lease.Left, left+time.Second)
				lease.InRow = true
			}
		}
	}
	return lease
}

func mayBeLease(left time.Duration) bool { return left > 0 && left < longestDeadline }

// Leftover says whether a change is an unreleased lock, and what ends that lock.
type Leftover int

// Kinds of leftovers.
const (
	NoLock  Leftover = iota
	Endless          // nothing ends the lock
	Stamped          // the lock has a timestamp, from which the service may count a lease
	Leased           // the lock has an expiry or a deadline
)

// Leftover classifies a change that remains after all requests have ended. A row with both a lock and data is NoLock.
func (f *Filter) Leftover(c contents.Change) Leftover {
	hasLock := f.isTransient(kindOf(c))
	leftover := Endless
	for name, value := range valuesOf(flattenChange(c)) {
		if c.Expires || f.deadlines[columnOf(c, name)] {
			leftover = Leased
		} else if isTime(value) {
			leftover = max(leftover, Stamped)
		}
		hasLock = hasLock || f.columns[columnOf(c, name)]
	}
	if !hasLock || c.New == nil || f.Counts(c) {
		return NoLock
	}
	return leftover
}
