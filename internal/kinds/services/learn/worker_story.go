package learn

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// The functions in this file take interpreted calls.

// IsHalfway reports whether a copy has begun more items than it has finished. It might still write their effects.
func (m *Model) IsHalfway(own servicelog.Calls) bool {
	steps := m.Steps().With(servicelog.Reads, servicelog.Locks, servicelog.Writes, servicelog.Unlocks)
	rounds := func(step *servicelog.Call) float64 {
		return float64(len(own.Where(step.Resembles))) / float64(len(steps.Where(step.Resembles)))
	}
	return len(steps) > 0 && rounds(steps.First()) > rounds(steps.Last())
}

// Taken returns the first of some calls with which a copy has worked on an item since some time, or nil.
func (m *Model) Taken(calls servicelog.Calls, since int64) *servicelog.Call {
	return calls.Where(func(c *servicelog.Call) bool {
		idle := slices.Contains([]servicelog.Role{servicelog.Begins, servicelog.Commits, servicelog.Denied}, c.Role)
		return max(c.Sent, c.Answered) >= since && !idle && m.Requests[0].Has(c)
	}).First()
}

// OnlyLooks reports whether a copy has seen the item since some time, but has not got its lock.
func OnlyLooks(own servicelog.Calls, since int64) bool {
	calls := own.Where(func(c *servicelog.Call) bool { return c.At() >= since })
	return calls.WasDenied() || len(calls.With(servicelog.Locks, servicelog.Writes)) == 0
}

// Takeover returns the incident in which a copy took up the interrupted item. ok is false if none has since the fault.
// held says whether the second copy is held back.
func (m *Model) Takeover(calls servicelog.Calls, fault int64, held bool) (_ servicelog.Incident, ok bool) {
	since, claim := fault, m.Requests[0].Steps[0]
	if denied := calls.With(servicelog.Denied).Last(); denied != nil {
		since = max(since, denied.At())
	}
	c := m.Taken(calls.Of(Second), since)
	if own := calls.Of(First); c == nil || OnlyLooks(calls.Of(Second), since) && !held {
		c = own.Where(func(c *servicelog.Call) bool {
			return c.Sent > since && c.Command == claim.Command && claim.Repeats(c) && c.Number > claim.Number && own.After(c).Wrote()
		}).First()
	}
	if c == nil {
		return servicelog.Incident{}, false
	}
	return servicelog.Incident{Time: max(since, c.Sent), Copy: c.Copy, Kind: servicelog.TakesOver}, true
}

// NoteExpiry adds to some incidents that the lease has expired, if it ran out before some time and they have no expiry yet.
// A hold or a slow machine can cost a copy its lease too.
func (m *Model) NoteExpiry(incidents []servicelog.Incident, calls servicelog.Calls, at int64) []servicelog.Incident {
	first := calls.Where(m.Requests[0].Has).First()
	if (&servicelog.Log{Incidents: incidents}).Had(servicelog.LeaseEnded) || first == nil || m.Lease == 0 {
		return incidents
	}
	if end := first.Sent + int64(m.Lease*9/10); at > end {
		return append(incidents, servicelog.Incident{Time: end, Copy: first.Copy, Kind: servicelog.LeaseEnded})
	}
	return incidents
}

// compileWorker notes an expired lease if an item was delivered again after the lease's end.
// The delivery counts from the first step that repeats, not from the claim: a queue may claim an expired item with another call.
// Cuts and freezes count too, because A's open transaction can block the delivery until A resumes.
func (m *Model) compileWorker(s *Story, l *servicelog.Log) {
	l.Requests[0].Unfinished = s.Interrupted
	if l.Fault() != "" && !l.Had(worklog.FaultWord(worklog.Cut), worklog.FaultWord(worklog.Freeze)) {
		return
	}
	steps := m.Steps()
	for _, step := range steps {
		if sent, usual := l.Calls.Where(step.Resembles), len(l.Requests)*len(steps.Where(step.Resembles)); len(sent) > usual {
			l.Incidents = m.NoteExpiry(l.Incidents, l.Calls, max(sent[usual].Sent, sent[usual].Answered))
			return
		}
	}
}

// HasLeftover reports whether a copy wrote before a story queued its first item. Such a write belongs to an earlier story.
func (m *Model) HasLeftover(l *servicelog.Log) bool {
	return slices.ContainsFunc(l.Calls.With(servicelog.Writes).Where(m.Requests[0].Has), func(c *servicelog.Call) bool {
		if c.Polled { // the story may have held it back until the item was queued
			return c.Answered < l.Requests[0].Sent
		}
		return c.Sent < l.Requests[0].Sent
	})
}

// Outlook says what may still happen to the items of a story while its copies are idle.
type Outlook int

// Outlooks, from the shortest wait to the longest.
const (
	Settled   Outlook = iota // nothing that could change the verdict
	MaySettle                // the data is wrong, and a last write may be on its way
	MayReturn                // an item may come back when its lease ends
	Overdue                  // an item is unfinished, and nothing tells when it comes back
)

// Outlook returns the outlook of a story. l must be its latest log.
func (m *Model) Outlook(s *Story, l *servicelog.Log) Outlook {
	queue := m.Worker.Queue
	finished, right := queue.Finished(s.Changes), l.Explained()
	mayReturn := s.Interrupted && !l.Had(servicelog.TakesOver)
	switch {
	case l.HasSurplus():
		return Settled
	case len(l.Calls) == 0, !finished && (!right || !m.showsEffect()), mayReturn && m.Lease == 0 && (m.Unreadable || queue.Pending(s.Changes) != nil):
		return Overdue
	case !finished, mayReturn && (!queue.Visible() || !right):
		return MayReturn
	case !right:
		return MaySettle
	}
	return Settled
}

// NoteUnfinished sets Story.Stuck if an item is unfinished although the story has waited for it. l must be its latest log.
func (m *Model) NoteUnfinished(s *Story, l *servicelog.Log, waited time.Duration) {
	switch pending := m.Worker.Queue.Pending(s.Changes); {
	case m.showsEffect() && l.Explained(), l.HasSurplus():
	case pending != nil:
		s.Stuck, s.StillQueued = fmt.Sprintf("after %v, the item is still unfinished in %s", waited, pending[0]), true
	case m.showsEffect() && !m.Filter.HasEffect(normalize.Item{Loaded: m.Worker.item.Loaded, End: s.Changes}):
		s.Stuck = fmt.Sprintf("after %v, the item has had no effect, and no copy takes it again", waited)
	}
}
