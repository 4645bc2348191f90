package plan

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file classifies the calls of one request.

// changes reports whether a call changes data or a lock.
func changes(c *servicelog.Call) bool {
	switch c.Role {
	case servicelog.Locks, servicelog.Unlocks, servicelog.Writes, servicelog.Commits, servicelog.Counts:
		return true
	}
	return false
}

// mayWrite reports whether a call changes something, or is understood too little to rule that out.
func mayWrite(c *servicelog.Call) bool {
	return changes(c) || (c.Does.Any(fact.Unknown|fact.Writes) && c.Role != servicelog.Denied)
}

// onlyReads reports whether a call reads data, and neither writes nor locks.
func onlyReads(c *servicelog.Call) bool { return c.Role == servicelog.Reads && !mayWrite(c) }

// isPlainWrite reports whether a statement writes rows, and takes no lock beyond those rows.
// In MySQL, only an INSERT does that, because other writes also lock the gaps between rows.
func isPlainWrite(c *servicelog.Call) bool {
	locksGaps := c.Protocol == "MySQL" && !c.Does.Any(fact.Inserts)
	return c.Role == servicelog.Writes && !locksGaps && !c.Does.Any(fact.Subquery|fact.Locks|fact.Defines)
}

func endsTransaction(c *servicelog.Call) bool {
	return c.Role == servicelog.Commits || c.Role == servicelog.Aborts
}

// isUncommitted reports whether a call is a write or a lock inside a transaction of PostgreSQL.
// MySQL does not count, because some of its table engines have no transactions.
func isUncommitted(c *servicelog.Call) bool {
	needsCommit := c.Role == servicelog.Writes || c.UntilCommit
	return c.Protocol == "PostgreSQL" && c.InTransaction && needsCommit
}

// isInsideLoop reports whether calls[n] has at least five calls with the same command on each side.
func isInsideLoop(calls servicelog.Calls, n int) bool {
	const kept = 5
	c := calls[n]
	hasSameCommand := func(later *servicelog.Call) bool { return later.Command == c.Command }
	return c.Number > kept && len(calls[n:].Where(hasSameCommand)) > kept
}

// isPreamble reports whether a call only prepares the next call, as BEGIN does.
func isPreamble(c *servicelog.Call) bool {
	configures := c.Role == "" && c.Does.Any(fact.Configures)
	return c.Role == servicelog.Begins || c.Says == fact.Queued || configures
}

// firstEffect returns the first write under the lock, preferably to the data server or the outside API.
// If there is no write, it returns the last call.
func firstEffect(calls servicelog.Calls) *servicelog.Call {
	lock := calls.With(servicelog.Locks).First()
	writes := calls.After(lock).With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return !c.Polled && !isPreamble(c) })
	preferred := writes.Where(func(c *servicelog.Call) bool { return c.Data || c.Server == servicelog.API })
	return cmp.Or(preferred.First(), writes.First(), calls.Last())
}

// connectionsAt returns one call for each connection that is worth ending while calls[n] is held back: the held call's
// own connection, and each that may hold a session lock. It returns nil if the held call changes nothing.
func connectionsAt(calls servicelog.Calls, n int) (chosen servicelog.Calls) {
	if !changes(calls[n]) {
		return nil
	}
	for _, c := range slices.Backward(calls[:n+1]) {
		mayLockSession := (c.Role == servicelog.Locks && c.Lease == 0) || c.Protocol == ""
		matters := mayLockSession || c == calls[n]
		if matters && !servicelog.IsCompanion(c.Copy) && len(chosen.Beside(c)) == 0 {
			chosen = append(chosen, c)
		}
	}
	return chosen
}

// isAtomic reports whether a fault lets request i happen either as a whole or not at all. Such a request has one
// commit before its answer, no lock that outlives the commit, and no outside call.
func (p *Plan) isAtomic(i int) bool {
	r := p.Requests[i]
	if r.Lease() != 0 || r.Lingers || p.config.Invariant != "" {
		return false
	}
	lasting := 0
	for _, c := range r.Calls() {
		if c.Server == servicelog.API {
			return false
		}
		hasEffect := (changes(c) && c.Role != servicelog.Counts) || c.Does.Any(fact.Unknown)
		if hasEffect && !isUncommitted(c) {
			lasting++
		}
	}
	return lasting <= 1
}
