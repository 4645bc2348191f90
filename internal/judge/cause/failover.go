package cause

import (
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the flaws that only a failover shows.

const (
	findPrimary = "Look up the primary again for each new connection, and drop a connection on which the server says that it is a replica."
	checkWait   = "Compare the answer to WAIT with the number of replicas. If it is lower, delete the key and report that the acquire failed."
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
	wait := e.all.last(func(c *call) bool { return c.op == a.op && strings.HasPrefix(c.Text, "WAIT ") })
	if wait == nil || wait.Answer != "0" {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s accepted its grant although %v had answered that no replica had it.", a.Process, wait),
		repair: checkWait, harmful: calls{wait}, context: calls{a.took, b.took},
	}
}
