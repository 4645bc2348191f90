package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// IsHalfway reports whether own, the calls of one copy, begin more items than they finish.
func (w *Worker) IsHalfway(own servicelog.Calls) bool {
	steps := w.known.Steps().With(servicelog.Reads, servicelog.Locks, servicelog.Writes, servicelog.Unlocks)
	rounds := func(step *servicelog.Call) float64 {
		return float64(len(own.Where(step.Resembles))) / float64(len(steps.Where(step.Resembles)))
	}
	return len(steps) > 0 && rounds(steps.First()) > rounds(steps.Last())
}

// Taken returns the first call that works on an item at the time since or later, or nil.
func (w *Worker) Taken(calls servicelog.Calls, since int64) *servicelog.Call {
	return calls.Where(func(c *servicelog.Call) bool {
		idle := slices.Contains([]servicelog.Role{servicelog.Begins, servicelog.Commits, servicelog.Denied}, c.Role)
		return max(c.Sent, c.Answered) >= since && !idle && w.known.Requests[0].Has(c)
	}).First()
}

// OnlyLooks reports whether a copy was denied the lock, or has neither locked nor written, from the time since on.
// own has the interpreted calls of that copy.
func OnlyLooks(own servicelog.Calls, since int64) bool {
	calls := own.Where(func(c *servicelog.Call) bool { return c.At() >= since })
	return calls.WasDenied() || len(calls.With(servicelog.Locks, servicelog.Writes)) == 0
}

// Takeover returns the incident in which a copy took up the interrupted item after the time fault.
// ok is false if no copy has done so. held says whether the second copy is held back.
func (w *Worker) Takeover(calls servicelog.Calls, fault int64, held bool) (_ servicelog.Incident, ok bool) {
	since := fault
	if denied := calls.With(servicelog.Denied).Last(); denied != nil {
		since = max(since, denied.At())
	}
	c := w.Taken(calls.Of(Second), since)
	if c == nil || (OnlyLooks(calls.Of(Second), since) && !held) {
		c = w.reclaim(calls.Of(First), since)
	}
	if c == nil {
		return servicelog.Incident{}, false
	}
	return servicelog.Incident{Time: max(since, c.Sent), Copy: c.Copy, Kind: servicelog.TakesOver}, true
}

// reclaim returns the call in own that claims an item again after the time since and is followed by a write, or nil.
func (w *Worker) reclaim(own servicelog.Calls, since int64) *servicelog.Call {
	claim := w.known.Requests[0].Steps[0]
	return own.Where(func(c *servicelog.Call) bool {
		claimsAgain := c.Command == claim.Command && claim.Repeats(c) && c.Number > claim.Number
		return c.Sent > since && claimsAgain && own.After(c).Wrote()
	}).First()
}

// HasLeftover reports whether a copy wrote before the story queued its first item. Such a write belongs to an earlier story.
func (w *Worker) HasLeftover(l *servicelog.Log) bool {
	writes := l.Calls.With(servicelog.Writes).Where(w.known.Requests[0].Has)
	return slices.ContainsFunc(writes, func(c *servicelog.Call) bool {
		if c.Polled { // use the time of the reply, because the story may have held the poll until the item was queued
			return c.Answered < l.Requests[0].Sent
		}
		return c.Sent < l.Requests[0].Sent
	})
}
