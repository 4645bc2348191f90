package race

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file has the rules for what a copy does when a server refuses it a lock or a write.

// blameRefusedRequest applies if a copy never got the lock, and its answer does not tell what it did.
func blameRefusedRequest(e *evidence) *cause {
	denials := e.own.With(servicelog.Denied) // a story sends a refused request again
	denied := denials.First()
	if denied == nil || e.Kind.FindsWork() || len(e.own.After(denied).With(servicelog.Locks)) > 0 || len(e.own.After(denials.Last()).With(servicelog.Writes)) > 0 {
		return nil
	}
	if slices.ContainsFunc(e.Requests, func(r servicelog.Request) bool { return r.Copy == e.own.name && r.Outcome == servicelog.Done }) {
		return &cause{flaw: successWithoutWork, first: denied}
	}
	if early := e.damaged(e.own.writes).First(); early != nil {
		return &cause{flaw: writeBeforeLock, first: early, second: denied}
	}
	return nil
}

func blameForeignRelease(e *evidence) *cause {
	denied := e.own.With(servicelog.Denied).First()
	if denied == nil {
		return nil
	}
	next := e.own.After(denied).With(servicelog.Locks, servicelog.Unlocks, servicelog.Writes).First()
	if next == nil || next.Role != servicelog.Unlocks || !e.overlap() {
		return nil
	}
	return &cause{flaw: foreignRelease, first: denied, second: next, lock: e.own.locks.First(), rival: e.other.locks.First()}
}

// overlap reports whether both copies held their first lock at the same time.
func (e *evidence) overlap() bool {
	own, other := e.own.Holds(), e.other.Holds()
	return len(own) > 0 && len(other) > 0 && own[0].From < other[0].To && other[0].From < own[0].To
}

func blameIgnoredRefusal(e *evidence) *cause {
	denied := e.own.With(servicelog.Denied).Last()
	if denied == nil {
		return nil
	}
	later := e.own.After(denied)
	write := e.damaged(later.With(servicelog.Writes)).First()
	if write == nil || slices.ContainsFunc(later.With(servicelog.Locks), denied.Shares) {
		return nil
	}
	if !slices.ContainsFunc(e.other.writes, write.Shares) { // it is no part of the work, as an entry in a log
		if len(e.differences) != 1 || !e.differences[0].IsWrittenBy(write) {
			return nil
		}
		return &cause{flaw: writeAfterRefusal, first: denied, second: write}
	}
	return &cause{flaw: refusalIgnored, first: denied, second: write, rival: e.other.locks.First()}
}

// blameRejectedCommit applies if the server has refused the last commit of a request, which has answered with success.
func blameRejectedCommit(e *evidence) *cause {
	if e.Kind != servicelog.Service || e.hasFault() || e.differences == nil {
		return nil
	}
	for _, r := range e.Requests {
		own := e.own.During(r)
		commit := own.Where(func(c *call) bool { return c.Does.Any(fact.Commits) }).Last()
		if r.Outcome != servicelog.Done || commit == nil || len(own.After(commit).With(servicelog.Writes)) > 0 {
			continue
		}
		lost := e.damaged(own.Before(commit).Beside(commit).With(servicelog.Writes)).Last()
		if wasRefused := commit.Failed || commit.Role == servicelog.Aborts; wasRefused && lost != nil {
			return &cause{flaw: commitIgnored, first: lost, second: commit}
		}
	}
	return nil
}

// blameEarlyCommit applies if a constraint has rejected a write, and what differs was written and committed before that.
func blameEarlyCommit(e *evidence) *cause {
	rejected := e.own.Where(func(c *call) bool { return c.Failed && c.ServerError() != "" }).First()
	if rejected == nil || e.differences == nil || e.Fault() != "" {
		return nil
	}
	early := e.own.Before(rejected).With(servicelog.Writes).Where(func(c *call) bool {
		end := e.own.End(c)
		commitsItself := end == c && !c.InTransaction
		isCommitted := end.Role == servicelog.Commits || commitsItself
		writesDifference := c.Server == rejected.Server && e.differences[0].IsWrittenBy(c)
		return writesDifference && isCommitted && end.Sent < rejected.Sent
	}).First()
	if early == nil {
		return nil
	}
	return &cause{flaw: writeBeforeError, first: early, second: rejected}
}
