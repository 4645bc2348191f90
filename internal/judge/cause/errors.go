package cause

import (
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file has the flaws that show when a server answers with a transient error.

const (
	rollBack     = "Roll the transaction back after every error, or close its connection."
	closeSession = "If an unlock fails, repeat it or close its connection: the session keeps the lock through the error."
	keepRenewing = "Go on renewing after an error, until the server says that the lock is lost. If you give up, tell the holder."
	forgetErrors = "Undo on every path what a failed call has taken or counted, such as a connection of the pool or a number of failures. Ask the servers again at the next call."
	reportError  = "Report a lease only if the server's response says so. After an error, repeat the request or report the failure."
)

// mishandledError applies if the story has answered a call with an error, and the wire shows what the client made of it.
func mishandledError(e *evidence) *finding {
	f := e.fault(0, e.First, func(f verdict.Fault) bool { return f.Kind == record.ServerError })
	if f == nil || len(f.On) == 0 {
		return nil
	}
	own := e.all.of(e.node(f.On[0]))
	failed := own.first(func(c *call) bool { return c.Sent <= f.From && f.From <= c.Answered && c.erred() })
	if failed == nil {
		return nil
	}
	later := own.where(func(c *call) bool { return c != failed && c.Sent >= failed.Answered })
	for _, rule := range []func(*evidence, *call, calls) *finding{thrownAfterRetry, neverRolledBack, sessionKeptLock, errorTakenAsSuccess, renewalsEnded} {
		if found := rule(e, failed, later); found != nil {
			found.cause = fmt.Sprintf("The server answered %s's %v with %s. %s", failed.Client, failed, failed.Answer, found.cause)
			return found
		}
	}
	return nil
}

// wornOutByErrors applies if a client has got many errors in a row, and has sent no acquire since.
func wornOutByErrors(e *evidence) *finding {
	f := e.fault(0, e.First, func(f verdict.Fault) bool { return f.Kind == record.LastingErrors })
	if f == nil || len(f.On) == 0 || !e.causeIs(checker.EndlessErrors, checker.NotRecovered, checker.CallHangs) {
		return nil
	}
	own := e.all.of(e.node(f.On[0]))
	failed := own.between(f.From, f.To).where((*call).erred)
	if len(failed) == 0 || own.between(f.To, e.First).some(does(effect.Takes)) {
		return nil
	}
	last := failed[len(failed)-1]
	return &finding{
		cause:  fmt.Sprintf("The server answered %d of %s's requests with an error. %[2]s did not ask the server for the lock again when the errors had ended.", len(failed), last.Client),
		repair: forgetErrors, context: calls{last},
	}
}

// erred reports whether the answer is an error, also in the protocols whose effects have no outcome.
func (c *call) erred() bool {
	return c.Outcome == effect.Error || strings.HasSuffix(c.Answer, "Unavailable")
}

func thrownAfterRetry(e *evidence, failed *call, later calls) *finding {
	again := later.first(func(c *call) bool { return c.Text == failed.Text })
	if e.Cause != checker.ReleaseThrows || again == nil {
		return nil
	}
	return &finding{
		cause:   failed.Client + " sent it again, with success.",
		context: calls{failed, again},
	}
}

// neverRolledBack applies if the transaction that the error has aborted still rejects the client's last request.
func neverRolledBack(e *evidence, failed *call, later calls) *finding {
	const inAbortedTransaction = "ERROR 25P02"
	last := later.between(0, e.First).last(func(c *call) bool { return c.Connection == failed.Connection })
	if e.Name != checker.Liveness || last == nil || last.Answer != inAbortedTransaction {
		return nil
	}
	return &finding{
		cause:  failed.Client + " never ended that transaction, so the server rejected all later statements.",
		repair: rollBack, harmful: calls{last}, context: calls{failed},
	}
}

func sessionKeptLock(e *evidence, failed *call, later calls) *finding {
	unlocks := failed.Any(effect.Session) && failed.Any(effect.Deletes)
	if !e.stuck() || !unlocks || later.between(0, e.First).some(did(effect.Deletes)) {
		return nil
	}
	return &finding{cause: "The session went on, and kept the lock.", repair: closeSession, harmful: calls{failed}, context: calls{e.refusal()}}
}

// errorTakenAsSuccess applies if an operation succeeded although its only attempt to take or extend the lock failed.
func errorTakenAsSuccess(e *evidence, failed *call, _ calls) *finding {
	const claims = effect.Takes | effect.Extends
	a, _, overlap := e.overlap()
	succeeded := failed.op != nil && failed.op.Outcome == history.Done
	lostLock := overlap && a.Process == failed.Client
	if !lostLock || !succeeded || !failed.Any(claims) {
		return nil
	}
	if e.during(failed.op).some(func(c *call) bool { return c.Any(claims) && !c.refused() && !c.erred() }) {
		return nil
	}
	return &finding{cause: failed.Client + " reported success all the same.", repair: reportError, harmful: calls{failed}}
}

func renewalsEnded(e *evidence, failed *call, later calls) *finding {
	repeated := later.between(0, e.First).some(func(c *call) bool { return c.Text == failed.Text })
	lapsed := e.Cause == checker.NotRenewed && e.Culprit == failed.Client
	if !lapsed || failed.op != nil || repeated {
		return nil
	}
	return &finding{cause: failed.Client + " then stopped renewing.", repair: keepRenewing, harmful: calls{failed}}
}
