package race

import (
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// blameServer explains damage after a restart or a failover.
func blameServer(e *evidence) *cause {
	if !worklog.HitsServers(e.Fault()) {
		return nil
	}
	c := &cause{flaw: lockLostInRestart, first: e.first, second: e.lateWrite(), lock: e.own.locks.First(), rival: e.other.locks.First()}
	switch counter := e.own.With(servicelog.Counts).First(); {
	case c.lock == nil || c.second == nil:
		c.flaw = dataLost
	case counter != nil && counter.Server == c.lock.Server:
		c.flaw, c.first = tokenLost, counter
	case e.Fault() == worklog.Failover:
		c.flaw = lockLostInFailover
	}
	return c
}

// blamePooler explains any failure of a session's lock behind a pooler in transaction mode.
func blamePooler(e *evidence) *cause {
	lock := e.Calls.With(servicelog.Locks).Where(func(c *call) bool { return !c.UntilCommit && c.Does.Any(fact.Advisory) }).First()
	if !e.Pooled || lock == nil {
		return nil
	}
	return &cause{flaw: pooledSession, first: lock, lock: lock, rival: e.other.locks.First()}
}
