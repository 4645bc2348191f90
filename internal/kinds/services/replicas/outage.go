package replicas

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/outage"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// planOutage looks for a fault on the servers among the story's moves. No story can follow one.
func (t *story) planOutage() {
	for _, kind := range []string{Restart, Failover} {
		if t.has(kind) {
			t.outage, t.spent = &outage.Outage{Stage: t.rig.Stage, Config: t.Config, Kind: kind}, true
		}
	}
}

// prepareOutage must be called before the first copy takes its lock. It does nothing without an outage.
func (t *story) prepareOutage() {
	if t.outage == nil || t.failed() {
		return
	}
	t.fail(t.data.Checkpoint(t.ctx))
	lags, err := t.outage.Prepare(t.ctx, slices.ContainsFunc(t.model.Steps(), func(c *servicelog.Call) bool { return c.Does.Any(fact.AwaitsReplica) }))
	if t.fail(err); lags {
		t.note(servicelog.ReplicaLags)
	}
}

// strike lets the servers fail. The first copy loses the calls to them that are held back, and waits with all others.
func (t *story) strike() {
	t.traffic.Hold(First, everyCall)
	t.note(t.outage.Kind)
	t.Interrupted = true
	changes, err := t.outage.Strike(t.ctx)
	t.fail(err)
	for _, change := range changes {
		t.fail(t.data.Reconnect(t.ctx, change.Server, change.URL, change.Rewound))
		for _, c := range t.traffic.Held(First) {
			if c.Server == change.Server && t.traffic.Read(c).Sent < t.faultTime() {
				t.fail(t.traffic.Reset(c))
			}
		}
	}
}

// findPooledLock looks for a session's lock that a pooler has kept. A later request would not show it reliably,
// because it may get that very session.
func (t *story) findPooledLock() {
	if !t.Config.Pooled() || t.Stuck != "" || len(t.calls().With(servicelog.Locks)) == 0 {
		return
	}
	if !t.watch.Await(second, func() bool {
		n, err := t.data.IdleLocks(t.ctx)
		t.fail(err)
		return n <= t.idleLocks
	}) {
		t.Stuck = "an idle session in the pool still has the lock, so whoever gets another session cannot take it"
	}
}
