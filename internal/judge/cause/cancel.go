package cause

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/record"
)

const (
	undoCancelled   = "When an acquire is cancelled, wait for its open request in the background, and release what that request has got."
	finishCancelled = "Stop the renewals before anything in a release can be cancelled, or let the release go on in the background."
)

// outlivedCaller applies if a cancelled call has left the lock taken, and its client has kept extending the lease.
func outlivedCaller(e *evidence) *finding {
	refusal := e.refusal()
	if !e.stuck() || refusal == nil {
		return nil
	}
	extended := e.calls.between(0, refusal.at()).last(func(c *call) bool { return c.op == nil && c.Any(effect.Extends) })
	switch {
	case extended == nil:
	case e.Call == record.Hit{Operation: history.Acquire, Command: record.Cancelled}.Call():
		return &finding{cause: "An acquire was cancelled, but its library kept the grant and renewed it.", repair: undoCancelled, harmful: calls{extended}}
	case e.Call == record.Hit{Operation: history.Release, Command: record.Cancelled}.Call():
		return &finding{cause: "A release was cancelled, and its library went on renewing the lock.", repair: finishCancelled, harmful: calls{extended}}
	}
	return nil
}
