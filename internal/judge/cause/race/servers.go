package race

import (
	"fmt"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// lostWithServer explains damage after a restart or a failover.
func lostWithServer(e *evidence) *finding {
	if !worklog.HitsServers(e.Fault()) {
		return nil
	}
	lock, late := e.own.locks.First(), e.lateWrite()
	if lock == nil || late == nil {
		return &finding{
			"Data lost with the server: " + e.mishap() + ", and came back without writes that it had confirmed.",
			"Keep this data on a server that confirms a write only when it is on disk and on a replica.", calls{late},
		}
	}
	how := "Lock lost in a restart: the server came back without A's lock"
	if e.Fault() == worklog.Failover {
		how = "Lock lost in a failover: the promoted replica did not have A's lock"
	}
	f := &finding{fmt.Sprintf("%s from %s, and granted it again. Nothing stopped A's %s.", how, quote(lock), quote(late)), fence, calls{lock, e.other.locks.First(), late}}
	if counter := e.own.With(servicelog.Counts).First(); counter != nil && counter.Server == lock.Server {
		f.cause += fmt.Sprintf(" It had forgotten %s too, so both had the same token.", quote(counter))
		f.repair = "Count the tokens in the database that has the data, or make the write conditional on what was read."
	}
	return f
}

// pooledSession explains any failure of a session's lock behind a pooler in transaction mode.
func pooledSession(e *evidence) *finding {
	lock := e.Calls.With(servicelog.Locks).Where(func(c *call) bool { return !c.UntilCommit && c.Does.Any(fact.Advisory) }).First()
	if !e.Pooled || lock == nil {
		return nil
	}
	return &finding{
		fmt.Sprintf("Session lock behind a pooler: %s belongs to a session of the server, which PgBouncer lends to another client after each transaction. "+
			"That client has the lock too, and an unlock may go to another session.", quote(lock)),
		"Take `pg_advisory_xact_lock` in the transaction that writes, or use a connection that is not pooled by transaction.", calls{lock, e.other.locks.First()},
	}
}
