package replicas

import (
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/outage"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// planOutage looks for a fault on the servers among the story's moves. No story can follow one.
func (t *story) planOutage() {
	for _, kind := range []string{Restart, Failover} {
		if t.has(kind) {
			t.outage, t.spent = &outage.Outage{Stage: t.stage, Config: t.config, Kind: kind}, true
		}
	}
}

// prepareOutage must be called before the first copy takes its lock. It does nothing without an outage.
func (t *story) prepareOutage() {
	if t.outage == nil || t.failed() {
		return
	}
	t.fail(t.data.Checkpoint(t.ctx))
	lags, err := t.outage.Prepare(t.ctx, slices.ContainsFunc(t.Requests, func(p Profile) bool {
		return slices.ContainsFunc(p.Steps, func(s Step) bool { return strings.HasPrefix(s.Name, "WAIT") })
	}))
	if t.fail(err); lags {
		t.note(servicelog.ReplicaLags)
	}
}

// strike lets the servers fail. The first copy loses the calls to them that are held back, and waits with all others.
func (t *story) strike() {
	t.traffic.Hold(First, everyCall)
	t.note(t.outage.Kind)
	t.interrupted = true
	changes, err := t.outage.Strike(t.ctx)
	t.fail(err)
	for _, change := range changes {
		t.fail(t.data.Reconnect(t.ctx, change.Server, change.URL, change.Rewound))
		for _, c := range t.traffic.Held(First) {
			if c.Server == change.Server && t.traffic.Read(c).Sent < t.log.FaultTime() {
				t.fail(t.traffic.Reset(c))
			}
		}
	}
}

// afterReconnect wraps blocked for a request that follows a server fault. A silent client may only be waiting to
// reconnect, so silence counts as blocked only after longestBackoff.
func (t *story) afterReconnect(f *flight, blocked func() bool) func() bool {
	const longestBackoff = 10 * second
	return func() bool {
		a := t.traffic.Activity(f.Copy, f.Sent)
		return blocked() && (a.Queued || a.Denied || a.Open > 0 || time.Duration(t.traffic.Now()-f.Sent) > longestBackoff)
	}
}

// findPooledLock looks for a session's lock that a pooler has kept. A later request would not show it reliably,
// because it may get that very session.
func (t *story) findPooledLock() {
	if !t.config.Pooled() || t.stuck != "" || len(t.traffic.Calls().With(servicelog.Locks)) == 0 {
		return
	}
	if !t.await(second, func() bool {
		n, err := t.data.IdleLocks(t.ctx)
		t.fail(err)
		return n <= t.idleLocks
	}) {
		t.stuck = "an idle session in the pool still has the lock, so whoever gets another session cannot take it"
	}
}
