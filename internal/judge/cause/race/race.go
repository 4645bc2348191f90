// Package race explains why two copies of a program did not behave like a serial run.
//
// For a race, it starts from the measured window: the part of a request in which a hold gives the harm. The locks that
// cover the window then decide the cause. For other harm, it looks at the injected fault, and at the errors and refusals
// that the servers sent. Without such evidence, it names no cause.
package race

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/reports"
)

type (
	call  = servicelog.Call
	calls = servicelog.Calls
)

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
	window      // of A's request
}

// rules are tried in order, each with both copies. Those about the story's fault come first, because the
// search has tried the same story without it.
var rules = []func(*evidence) *cause{
	blameSequence, blamePooler, blameBacklog, blameMemory, blameConflict, blameEarlyRelease, blameEarlyTask, blameEarlyClearing,
	blameRejectedCommit, blameError, blameCollision, blameRetry, blameRedelivery, blameServer, blameRepeatedCall, blameSteps, blameFailedRun,
	blameShortLease, blameCallAfterFault, blameToken, blameLateWrite, blameConnection, blameShutdown,
	blameSharedProcess, blameRefusedRequest, blameForeignRelease, blameIgnoredRefusal, blameEarlyCommit, blameCall,
	blameNumber, blameWindow, blameTimer, blameStatement,
}

// Explain returns the diagnosis for a violated property.
func Explain(l *servicelog.Log, p *checker.Property) *reports.Diagnosis {
	e, c := investigate(l, p.Name)
	d := &reports.Diagnosis{}
	d.Anomaly, d.Headline = e.headline(p, c)
	d.Flaw, d.Cause, d.Repair = e.words(c)
	if pattern := e.pattern(c, d.Anomaly); pattern != "" {
		d.Cause += " " + pattern
	}
	d.Tried, d.Outcome = e.trialOutcome(c)
	blamed, between := e.blamed(c)
	for _, one := range blamed {
		d.Statements = append(d.Statements, e.statementOf(one))
	}
	d.Between = between
	if p.Name == checker.State {
		d.Ignore = l.Ignorable()
	}
	harmful := slices.Concat(blamed, calls{c.first, c.second})
	for _, one := range slices.Compact(present(slices.Concat(harmful, e.context(c))...).ByEffect()) {
		d.Wire = append(d.Wire, reports.Exchange{Time: one.At(), Client: one.Copy, Request: one.Text, Answer: one.Answer, Harmful: slices.Contains(harmful, one)})
	}
	for _, difference := range e.differences {
		serial, now := difference.Lines()
		d.Tables = append(d.Tables, reports.TableDifference{Table: difference.Table, Serial: serial, Now: now})
	}
	return d
}

// Blamed returns the calls that Explain shows with their lines.
func Blamed(l *servicelog.Log, property string) servicelog.Calls {
	e, c := investigate(l, property)
	blamed, _ := e.blamed(c)
	return blamed
}

func investigate(l *servicelog.Log, property string) (*evidence, *cause) {
	e := &evidence{Log: l}
	e.own, e.other = sidesOf(l)
	if property != checker.State {
		e.window = e.findWindow()
		return e, e.by(cmp.Or(blamePooler(e), blameConflict(e), blameLeftover(e), blameLostItem(e), blameSpoiltData(e), blameKeptLock(e)))
	}
	e.differences = l.Differences()
	e.window = e.findWindow()
	mirrored := e.mirrored()
	for _, rule := range rules {
		for _, view := range []*evidence{e, mirrored} {
			if c := rule(view); c != nil {
				return e, view.by(c)
			}
		}
	}
	if e.hasFault() {
		return e, e.by(&cause{flaw: unknownAfterFault})
	}
	return e, e.by(&cause{flaw: unknown})
}

// hasFault reports whether the story has done more than to hold back calls.
func (e *evidence) hasFault() bool { return e.Fault() != "" && e.Fault() != servicelog.Delay }

// mirrored returns the view of the other copy, which has no window.
func (e *evidence) mirrored() *evidence {
	return &evidence{Log: e.Log, differences: e.differences, own: e.other, other: e.own}
}

// isMirrored reports whether this view lacks a window that the other view has.
func (e *evidence) isMirrored() bool { return e.Window != nil && !e.measured }

// by completes a cause with the copy that this view suspects, unless the cause has one.
func (e *evidence) by(c *cause) *cause {
	c.own = cmp.Or(c.own, e.own.name)
	return c
}

// blamed returns the statements to show, and what happens between them. Those are the edges of the window, unless the
// flaw lies elsewhere.
func (e *evidence) blamed(c *cause) (_ calls, between string) {
	switch edges := present(e.first, e.second); {
	case c.first != nil && (c.flaw.ownEdges || c.own != e.own.name), len(edges) < 2 && cmp.Or(c.first, c.second) != nil:
		return present(c.first, c.second), ""
	case len(edges) < 2:
		return present(cmp.Or(e.second, e.first, e.Calls.AtOrAfter(e.held()))), ""
	case e.hasFault():
		return edges, "between these two, " + e.mishap()
	case e.Kind != servicelog.Service:
		return edges, "the other replica runs here"
	case e.Had(servicelog.WorkRuns):
		return edges, "the queued work runs here"
	default:
		return edges, "the other request runs here"
	}
}

// context returns the calls that the diagram shows beside the blamed ones:
//   - the locks of the cause, and their releases;
//   - each copy's first write to the table that differs;
//   - the other copy's counterpart of each blamed call;
//   - for a blamed read, the write that it missed and the write that relied on it;
//   - the commits of the counterparts, of those two writes and of the blamed writes.
func (e *evidence) context(c *cause) (all calls) {
	blamed, _ := e.blamed(c)
	for _, lock := range present(c.lock, c.rival) {
		all = append(all, lock, e.Calls.Release(lock))
	}
	if e.differences != nil {
		all = append(all, e.own.writes.Where(e.differences[0].IsWrittenBy).First(), e.other.writes.Where(e.differences[0].IsWrittenBy).First())
	}
	for _, one := range blamed {
		twin := e.Calls.Where(func(x *call) bool { return x.Copy != one.Copy && x.Resembles(one) })
		related := present(one, cmp.Or(twin.At(one.Place()), twin.First()))
		if one.Role == servicelog.Reads && one.Copy == e.own.name {
			relying := e.own.After(one).With(servicelog.Writes).Where(func(w *call) bool { return w.Affects(one) })
			related = append(related, present(e.missed(one), relying.First())...)
		}
		for _, x := range related {
			if all = append(all, x); x.Role == servicelog.Writes {
				all = append(all, e.Calls.End(x))
			}
		}
	}
	return all
}

func (e *evidence) statementOf(c *call) reports.Statement {
	roles := map[servicelog.Role]string{
		servicelog.Reads: "read", servicelog.Writes: "write", servicelog.Counts: "write", servicelog.Locks: "lock", servicelog.Denied: "lock",
		servicelog.Unlocks: "unlock", servicelog.Commits: "commit",
	}
	role := roles[c.Role]
	if c.Role == "" && c.Does.Any(fact.Writes) { // a call on the table of a lock has no role
		role = "write"
	} else if c.Role == "" && c.Does.Any(fact.Reads) {
		role = "read"
	}
	s := reports.Statement{Role: cmp.Or(role, "call"), Client: c.Copy, Request: e.RequestOf(c.Copy), Text: c.Brief(), Objects: c.Objects}
	if i := slices.IndexFunc(e.Origins, func(o servicelog.Origin) bool { return o.Copy == c.Copy && o.Place == c.Place() }); i >= 0 {
		o := e.Origins[i]
		s.File, s.Line, s.FirstLine, s.Source = o.File, o.Number, o.First, o.Around
	}
	return s
}

// present returns the calls that are not nil, each once.
func present(some ...*call) (all calls) {
	for _, c := range some {
		if c != nil && !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	return all
}

// damaged returns the calls that name a table which differs, or all of them if there are none.
func (e *evidence) damaged(all calls) calls {
	some := all.Where(func(c *call) bool {
		return slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool {
			return d.IsWrittenBy(c) && (!d.Outside() || e.Kind != servicelog.Service)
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
		return e.missed(read) != nil && len(e.own.After(read).With(servicelog.Writes)) > 0
	})
}

// missed returns the other copy's first write that affects a read, but was committed too late for the read to see it.
func (e *evidence) missed(read *call) *call { return e.missedAt(read, read.From()) }

func (e *evidence) missedAt(read *call, at int64) *call {
	return e.other.writes.Where(func(w *call) bool { return w.Affects(read) && e.other.End(w).At() > at }).First()
}

// lateWrite returns the write that closes the window. Without a window, it returns the suspect's first write that
// took effect after the other copy had begun, or nil.
func (e *evidence) lateWrite() *call {
	if e.second != nil && e.second.Role == servicelog.Writes {
		return e.second
	}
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

// outsideWrites returns the calls of both copies that change something in the outside API.
func (e *evidence) outsideWrites() calls {
	return e.Calls.With(servicelog.Writes).Where(func(c *call) bool { return c.Server == servicelog.API })
}
