package cause

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the flaws that only a failover shows.

const (
	findPrimary = "Look up the primary again for each new connection, and drop a connection on which the server says that it is a replica."
	checkWait   = "Compare the response to WAIT with the number of replicas. If it is lower, delete the key and report that the acquire failed."
)

func isFailover(f verdict.Fault) bool { return f.Kind == "failover" }

// staysWithOldPrimary applies if, after a failover, all requests of a starving client were rejected by the old primary.
func staysWithOldPrimary(e *evidence) *finding {
	failover := e.fault(0, e.First, isFailover)
	if e.Name != checker.Liveness || failover == nil || len(e.witnessed) == 0 {
		return nil
	}
	client := e.name(e.witnessed[len(e.witnessed)-1])
	sent := e.calls.of(e.node(client)).between(failover.To, e.First)
	rejected := sent.last(func(c *call) bool {
		return strings.Contains(c.Answer, "READONLY") || strings.Contains(c.Answer, "MOVED")
	})
	movedOn := sent.some(func(c *call) bool { return c.Server != failover.Victim })
	if rejected == nil || movedOn {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("After the failover, %s still sent %v to the old primary %s.", client, rejected, failover.Victim),
		repair: findPrimary, harmful: calls{rejected},
	}
}

// ignoredWait applies if a client accepted a grant that no replica had confirmed, and a failover then lost it.
func ignoredWait(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || !e.causeIs(checker.GrantedTwice, checker.TooMany, checker.WriterShared) || e.fault(a.op.Call, b.From, isFailover) == nil {
		return nil
	}
	wait := e.unconfirmedWait(a.op)
	if wait == nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s accepted its grant although %v had answered that no replica had it.", a.Process, wait),
		repair: checkWait, harmful: calls{wait}, context: calls{a.took, b.took},
	}
}

// countsFailedAcquire applies if a release did not free the lock, and the server had carried out an earlier acquire of
// the same client, which failed because no replica had confirmed it, or because another request got an error.
func countsFailedAcquire(e *evidence) *finding {
	if !e.causeIs(checker.NotReleased) || len(e.Witness.Holds) == 0 {
		return nil
	}
	holder := e.Witness.Holds[0].Process
	grants := func(c *call) bool { return c.in(history.KindAcquire) && c.op.Outcome == history.Done }
	for _, op := range latest(e.ops(is(history.KindAcquire, history.Unknown))) {
		took := e.during(op).last(func(c *call) bool {
			answeredAsGrant := e.calls.some(func(other *call) bool { return grants(other) && other.Text == c.Text && other.Answer == c.Answer })
			return c.Any(effect.Counts) && answeredAsGrant && !c.erred()
		})
		failed := cmp.Or(e.unconfirmedWait(op), e.during(op).last((*call).erred))
		if e.name(op) == holder && took != nil && failed != nil {
			return &finding{
				cause:  fmt.Sprintf("%s's acquire failed after %v had answered %s, but its %v took effect. The server has counted too many acquires since.", holder, failed, failed.Answer, took),
				repair: cleanUpAcquire, harmful: calls{took}, context: calls{failed},
			}
		}
	}
	return nil
}

// countsResentAcquire applies if a release did not free the lock, and its client had repeated an acquire whose WAIT
// got no answer. Equal answers to both attempts show that the server counted each.
func countsResentAcquire(e *evidence) *finding {
	if !e.causeIs(checker.NotReleased) || len(e.Witness.Holds) == 0 {
		return nil
	}
	holder := e.Witness.Holds[0].Process
	for _, op := range latest(e.ops(is(history.KindAcquire, history.Done))) {
		wait := e.all.last(func(c *call) bool { return c.op == op && c.awaitsReplicas() && c.Answered == 0 })
		counted := e.during(op).where(func(c *call) bool { return c.Any(effect.Counts) })
		if e.name(op) != holder || wait == nil || len(counted) < 2 {
			continue
		}
		again := counted[len(counted)-1]
		first := counted.last(func(c *call) bool { return c.Connection == wait.Connection && c != again })
		if first == nil || first.Text != again.Text || first.Answer != again.Answer {
			continue
		}
		return &finding{
			cause:  fmt.Sprintf("%s had no response to %v, and sent its %v again. The server carried out both, so one acquire counted twice.", holder, wait, first),
			repair: idempotent, harmful: calls{again}, context: calls{first, wait},
		}
	}
	return nil
}

func (c *call) awaitsReplicas() bool { return strings.HasPrefix(c.Text, "WAIT ") }

// unconfirmedWait returns the last WAIT of an operation if no replica has confirmed it, or else nil.
func (e *evidence) unconfirmedWait(op *history.Op) *call {
	wait := e.all.last(func(c *call) bool { return c.op == op && c.awaitsReplicas() })
	if wait == nil || wait.Answer != "0" {
		return nil
	}
	return wait
}
