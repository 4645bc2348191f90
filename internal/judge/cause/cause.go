// Package cause explains a violation by the clients' own commands, and says how to repair it.
//
// It reads only the history, with its transcript of the wire. Each rule names one flaw, and applies
// only if the history shows that flaw at work. If no rule applies, there is no advice.
package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// mostSuspects limits how many of the latest operations a rule examines one by one. A history may have millions.
const mostSuspects = 100

func latest[T any](all []T) []T { return all[max(0, len(all)-mostSuspects):] }

// finding is what a rule has found.
type finding struct {
	cause   string // a sentence, or "" if the checker's story says it all
	repair  string // "" leaves the checker's advice
	harmful calls
	context calls // that the diagram shows too
}

// rules are tried in order, and each returns nil unless it applies. Those that point at one command
// come before those that argue from a fault.
var rules = []func(*evidence) *finding{
	mishandledError, wornOutByErrors,
	grantedWithoutAnswer, grantedByMinority, differentNames, differentNumbers, lockedAsReader, freedWithOtherLock, endedWithTransaction,
	countsFailedAcquire, countsResentAcquire, acquiredTwice, renewsAfterRelease, renewsAfterFailedAcquire, removedByOther, removedByOldRelease, releasedTwice, freedByInnerRelease,
	removedByRenewal,
	renewedBlindly, overwritten, mistookForOwn, trustedCount, grantedDespiteRefusal, shortLease, renewalRefused,
	grantedOutOfTurn, nodeOutlivedClient, deleteLost, createUnanswered, neverDeleted,
	threadsShareOwner, sharedExpiry, releasedLate,
	unlockedElsewhere, lockedTwice, waitWentOn, deadWaiter, namesCollide, scriptForgotten, neverReconnects, neverInsertsAgain,
	staysWithOldPrimary, ignoredWait,
	clientClock, serverForgot, renewedNothing, longLease, extendedByLoser, noExpiry, ownToken, counterDeleted, countedApart, committedAfterRelease,
	waitOutlivedLease, neverRenewed, lateGrant, noLocalDeadline, needsFencing,
}

// Find explains the primary violation of a judged run. It returns nil if the run has none, or if there
// is nothing to add to the checker's story.
func Find(r *reports.Run) *reports.Diagnosis {
	if r.Status != reports.Violation || r.Timeless || r.Primary() == nil || r.Primary().Witness == nil {
		return nil
	}
	if l := servicelog.Read(r.History.Other); l != nil {
		lacksRead := l.Window != nil && l.Window.Opens != servicelog.Place{} && l.Window.Read == servicelog.Place{}
		if lacksRead && r.Diagnosis != nil { // an earlier release has derived the read in another way
			return r.Diagnosis
		}
		return withStoredCause(race.Explain(l, r.Primary()), r.Diagnosis)
	} else if r.OfProgram() {
		return nil
	}
	if d := betweenThreads(r); d != nil {
		return d
	}
	if r.Primary().Cause == checker.Crashed { // the exception says it all
		return nil
	}
	primary := gather(r, r.Primary())
	all := []*evidence{primary}
	if checker.OfUndisturbed(primary.Name) || primary.Cause == checker.OutlivesProgram { // the rules below argue from faults and from rivals
		all = nil
	}
	// A frozen holder often shows its flaw only after the overlap that no lock prevents.
	for _, p := range r.Ordered() {
		if all != nil && p != primary.Property && p.Witness != nil && p.Witness.Key == primary.Witness.Key && p.FollowsFrom == "" && checker.ServiceBreaks(p.Name) && r.Counts(p.Name) {
			all = append(all, gather(r, p))
		}
	}
	for _, rule := range rules {
		for _, e := range all {
			if f := rule(e); f != nil {
				return f.diagnosis()
			}
		}
	}
	if f := primary.unexplained(); len(f.context) > 0 {
		return f.diagnosis()
	}
	return nil
}

// withStoredCause keeps the cause that an earlier release has stored with a run, if its history has no window to
// derive one from. stored may be nil.
func withStoredCause(d, stored *reports.Diagnosis) *reports.Diagnosis {
	if d.Cause == "" && stored != nil && stored.Cause != "" && stored.Headline == "" {
		d.Cause, d.Repair, d.Wire, d.Statements = stored.Cause, stored.Repair, stored.Wire, nil
	}
	return d
}

// unexplained shows the requests of the witness, so that the reader can look for the cause.
func (e *evidence) unexplained() *finding {
	const most = 3
	f := &finding{}
	if e.Culprit != checker.Service {
		return f
	}
	for _, op := range e.witnessed {
		sent := e.during(op).where(func(c *call) bool { return c.Does != 0 })
		f.context = append(f.context, sent[max(0, len(sent)-most):]...)
	}
	return f
}

func (f *finding) diagnosis() *reports.Diagnosis {
	d := &reports.Diagnosis{Cause: f.cause, Repair: f.repair}
	shown := slices.Concat(f.harmful, f.context).where(func(c *call) bool { return c != nil })
	slices.SortStableFunc(shown, func(a, b *call) int { return cmp.Compare(a.at(), b.at()) })
	several := slices.ContainsFunc(shown, func(c *call) bool { return c.Server != shown[0].Server })
	for _, c := range slices.Compact(shown) {
		x := reports.Exchange{Time: c.at(), Client: c.Client, Request: c.Text, Answer: c.Answer, Harmful: slices.Contains(f.harmful, c)}
		if several {
			x.Server = c.Server
		}
		d.Wire = append(d.Wire, x)
	}
	return d
}

// String quotes the request for a sentence. The diagram has it in full.
func (c *call) String() string {
	const most = 90
	short := c.Text
	if c.Any(effect.Script) { // each of its commands repeats the key
		for _, key := range slices.SortedFunc(slices.Values(c.Keys), func(a, b string) int { return len(b) - len(a) }) {
			short = strings.ReplaceAll(short, " "+key, " …")
		}
	}
	text := []rune(short)
	if len(text) > most {
		text = append(text[:most:most], '…')
	}
	return "`" + string(text) + "`"
}

func millis(ns int64) string {
	return fmt.Sprintf("%d ms", time.Duration(ns).Round(time.Millisecond).Milliseconds())
}

// does returns a condition for calls that have at least one of the flags.
func does(some effect.Does) func(*call) bool { return func(c *call) bool { return c.Any(some) } }

// did is like does, for the calls that the server has carried out.
func did(some effect.Does) func(*call) bool {
	return func(c *call) bool { return c.Any(some) && c.Outcome == effect.Yes }
}
