package cause

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the flaws that show in which fault the violation needed.

const (
	serverClock = "Let the server's clock decide when a lease ends. Do not store or compare times from the clocks of clients."
	durableLock = "Use servers that keep a grant through this fault, or protect the data with fencing tokens from such servers."
)

// amnesia says what a fault on servers can do to a grant.
var amnesia = map[string]string{
	"restart": "restarted", "kill": "was killed", "power-failure": "lost its power", "failover": "failed over",
	"evict": "evicted keys", "clock": "had its clock changed",
}

// excludes reports whether the lock has kept anybody out, so that it is not simply open.
func (e *evidence) excludes() bool {
	return slices.ContainsFunc(e.h.Ops, func(op history.Op) bool { return is(history.KindAcquire, history.Failed)(&op) })
}

func isClock(f verdict.Fault) bool { return f.Kind == "clock" }

// clientClock applies if the only fault was a client's clock, and a lease ended too early or too late.
func clientClock(e *evidence) *finding {
	if !e.stuck() && !e.causeIs(checker.GrantedTwice, checker.TooMany, checker.WriterShared) || !e.excludes() {
		return nil
	}
	skews := func(f verdict.Fault) bool { return isClock(f) && !e.onServers(f) }
	skew := e.fault(0, e.First, skews)
	other := func(f verdict.Fault) bool { return !skews(f) && anyFault(f) && !(e.stuck() && f.Kind == "kill") }
	if skew == nil || len(skew.On) == 0 || e.fault(0, e.First, other) != nil || !e.header.Moves && e.stuck() {
		return nil
	}
	last := e.calls.of(e.node(skew.On[0])).between(skew.From, e.until()).last(func(c *call) bool { return c.Any(effect.Takes) && !c.refused() })
	if last == nil {
		return nil
	}
	endsWithSession := last.Any(effect.Session | effect.Ephemeral)
	neverExpires := last.Any(effect.Forever) && !e.calls.some(does(effect.Reads))
	if endsWithSession || e.stuck() && neverExpires {
		return nil
	}
	return &finding{cause: fmt.Sprintf("%s sent %v while its clock was wrong.", last.Client, last), repair: serverClock, harmful: calls{last}}
}

// serverForgot applies if, between two grants, a server suffered a fault that can erase the first.
func serverForgot(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || !e.causeIs(checker.GrantedTwice, checker.TooMany, checker.WriterShared, checker.TokenFell, checker.TokenRepeated) {
		return nil
	}
	f := e.fault(a.op.Call, b.From, func(f verdict.Fault) bool {
		return e.onServers(f) && amnesia[f.Kind] != "" && len(f.On) > 0 && f.From > a.op.Call && (!isClock(f) || e.Name != checker.Token)
	})
	// A token that is wrong without the fault too has another reason.
	if f == nil || e.Name == checker.Token && ownToken(e) != nil || b.took != nil && !b.took.Any(effect.Guarded) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("The server %s %s between the grants to %s and to %s.", f.Victim, amnesia[f.Kind], a.Process, b.Process),
		repair: durableLock, context: calls{a.took, b.took},
	}
}
