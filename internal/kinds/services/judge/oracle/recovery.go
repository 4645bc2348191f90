package oracle

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// EndedCleanly reports whether the calls and answers of a story rule out a forgotten lock. The story must have had no
// fault, no error and no unusual answer, and its copies must have ended all transactions and released all locks.
func EndedCleanly(l *servicelog.Log) bool {
	isUnusual := func(r servicelog.Request) bool { return !l.IsUsual(r) }
	if l.Fault() != "" || l.Failure() != nil || slices.ContainsFunc(l.Requests, isUnusual) {
		return false
	}
	locks := map[string]int{} // by copy
	for _, c := range l.Calls {
		switch {
		case c.Role == servicelog.Begins && l.Calls.End(c) == c:
			return false
		case c.Role == servicelog.Locks && !c.UntilCommit:
			locks[c.Copy]++
		case c.Role == servicelog.Unlocks:
			locks[c.Copy]--
		}
	}
	for _, held := range locks {
		if held > 0 {
			return false
		}
	}
	return true
}

// RecoveryTime returns how long a program may need to clear a leftover. That is its lease, if one is known.
// If a sweeper or a timestamp only suggests a lease, the program gets all of --timeout.
func (l Leftover) RecoveryTime(c *program.Config, retrySucceeded bool) time.Duration {
	lease := max(l.Lease, c.TTL*3/2)
	mayExpire := !retrySucceeded && (l.StampedLock || l.StampedRow)
	if lease == 0 && (l.Swept || mayExpire) {
		return c.Timeout
	}
	return lease
}
