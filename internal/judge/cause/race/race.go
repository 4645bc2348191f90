// Package race explains why two copies of a program did not behave like a serial run. Each rule names
// one flaw, and applies only if the calls of the copies show it.
package race

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
)

type (
	call  = servicelog.Call
	calls = servicelog.Calls
)

// finding is what a rule has found.
type finding struct {
	cause, repair string
	guilty        calls // may contain nil
}

// side is what one copy did.
type side struct {
	name string
	calls
	locks, writes calls
}

// evidence is a story from the view of the copy that a rule suspects.
type evidence struct {
	*servicelog.Log
	differences []servicelog.Difference
	own, other  side
}

// rules are tried in order, each with both copies. Those about the story's fault come first, because the
// search has tried the same story without it.
var rules = []func(*evidence) *finding{
	pooledSession, stateInProcess, conflictAsFailure, unhandledError, collided, sentTwice, sharedByItems, repeatedEffect, lostWithServer, repeatedCall, halfDone, claimedTwice, tickForgotten, failedRun,
	shortLease, unkeyedCallAfterFault, tokenOnlyOnWrites, noFencing, lostConnection, releasedOnShutdown,
	sharedByRequests, refusalWithEffect, foreignRelease, ignoredRefusal, lockEndsAtOnce, processLock, notAtomic, differentKeys, oneSidedLock,
	releaseBeforeCommit, oldSnapshot, readBeforeLock, unkeyedCall, insideStatement, noLock, bothWrote,
}

// Explain returns the diagnosis for the violation of a property.
func Explain(l *servicelog.Log, property string) *reports.Diagnosis {
	sideOf := func(name string) side {
		own := l.Calls.Of(name)
		return side{name, own, own.With(servicelog.Locks), own.With(servicelog.Writes)}
	}
	e, d := &evidence{Log: l, own: sideOf("A"), other: sideOf("B")}, &reports.Diagnosis{}
	f := cmp.Or(pooledSession(e), conflictAsFailure(e), leftBehind(e), unfinishedItem(e), spoiltForLaterRuns(e), stuck(e))
	if property == checker.State {
		nearest, _ := l.Nearest()
		e.differences = servicelog.Compare(nearest.Rows, l.Rows)
		f = e.find()
		advice := slices.DeleteFunc([]string{f.repair, e.outsideAdvice(f), e.ignoreAdvice()}, func(s string) bool { return s == "" })
		f.repair = cmp.Or(strings.Join(advice, " "), "The calls do not show the cause. Check that all requests take one lock before their first read, and keep it until their last write is committed.")
	}
	d.Cause, d.Repair = l.Kind.Reword(f.cause), l.Kind.Reword(f.repair)
	for _, c := range slices.Compact(f.guilty.Where(func(c *call) bool { return c != nil }).ByEffect()) {
		d.Wire = append(d.Wire, reports.Exchange{Time: c.At(), Client: c.Copy, Request: c.Text, Answer: c.Answer, Harmful: true})
	}
	for _, difference := range e.differences {
		serial, now := difference.Lines()
		d.Tables = append(d.Tables, reports.TableDifference{Table: difference.Table, Serial: serial, Now: now})
	}
	return d
}

func (e *evidence) find() *finding {
	mirrored := *e
	mirrored.own, mirrored.other = e.other, e.own
	for _, rule := range rules {
		if f := cmp.Or(rule(e), rule(&mirrored)); f != nil {
			return f
		}
	}
	return &finding{guilty: calls{e.lateWrite()}}
}

var selectList = regexp.MustCompile(`(?i)^(SELECT) .{30,}? (FROM) `)

// quote returns a call for a sentence. The diagram has it in full.
func quote(c *call) string {
	const most = 90
	text := []rune(selectList.ReplaceAllString(c.Text, "$1 … $2 "))
	if len(text) > most {
		return "`" + c.Name + "`"
	}
	return "`" + string(text) + "`"
}

// damaged returns the calls that name a table which differs, or all of them if there are none.
func (e *evidence) damaged(all calls) calls {
	some := all.Where(func(c *call) bool {
		return slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool {
			return slices.Contains(c.Objects, d.Table) || slices.Contains(c.Objects, d.Table[strings.LastIndex(d.Table, ".")+1:]) ||
				e.Kind != servicelog.Service && d.Outside() && c.Server == servicelog.API
		})
	})
	if len(some) == 0 {
		return all
	}
	return some
}

// staleReads returns the suspect's reads that may have missed a write of the other copy, and that a write of its own followed.
func (e *evidence) staleReads() calls {
	return e.own.With(servicelog.Reads).Where(func(read *call) bool {
		return e.missed(read, read.From()) != nil && len(e.own.After(read).With(servicelog.Writes)) > 0
	})
}

// missed returns a write of the other copy that a read concerns, and that was not committed at some time.
func (e *evidence) missed(read *call, at int64) *call {
	return e.other.writes.Where(func(w *call) bool { return w.Affects(read) && e.other.End(w).At() > at }).First()
}

// lateWrite returns the suspect's first write that took effect after the other copy had begun, or nil.
func (e *evidence) lateWrite() *call {
	late := e.own.writes.Where(func(w *call) bool { return len(e.other.calls) == 0 || e.own.End(w).At() > e.other.First().Sent })
	return cmp.Or(late.Where(func(w *call) bool { return w.Server != servicelog.API }).First(), late.First())
}

// extraCall returns an outside call that no serial run makes, or nil.
func (e *evidence) extraCall() *servicelog.Row {
	for _, d := range e.differences {
		if d.Outside() && len(d.Now) > len(d.Serial) {
			return &d.Extra[0]
		}
	}
	return nil
}

func (e *evidence) outsideAdvice(f *finding) string {
	if row := e.extraCall(); row != nil && f.repair != sendKey && row.Values[servicelog.KeyedColumn] == "" {
		return fmt.Sprintf("No token protects the outside call %s: give it an idempotency key too.", row.Table)
	}
	return ""
}

// stateInProcess explains a service whose copies disagree even when they get their requests in turn.
func stateInProcess(e *evidence) *finding {
	if !e.Remembers || e.Fault() != "" {
		return nil
	}
	return &finding{
		"State in each process: a copy remembers its own requests, but not those of the other. Two copies go wrong even without overlap.",
		"Keep that state in the database or in Redis, and check it in the statement or the transaction that writes.", calls{e.lateWrite()},
	}
}

// ignoreAdvice says how to accept a difference that leaves the other effects as they should be.
func (e *evidence) ignoreAdvice() string {
	if names := e.Ignorable(); names != nil {
		return "If the difference does no harm, add `--ignore " + shell.Quote(strings.Join(names, ",")) + "`."
	}
	return ""
}
