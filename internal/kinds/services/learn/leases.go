package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// LongestLease returns the longest lease whose end a story waits for.
func (m *Model) LongestLease() time.Duration { return max(5*time.Minute+time.Second, m.config.Timeout) }

// Unreleased returns a predicate for the keys that calls have locked and that will soon expire.
func (m *Model) Unreleased(calls servicelog.Calls) func(contents.Change) bool {
	locks := m.Interpret(calls).With(servicelog.Locks)
	return func(c contents.Change) bool {
		expiresSoon := c.Left > 0 && c.Left < m.LongestLease()
		return expiresSoon && slices.ContainsFunc(locks, func(lock *servicelog.Call) bool { return lock.Uses(c.Table) })
	}
}

// learnLeases finds the keys that run has locked and left to expire, and marks them as leases.
func (m *Model) learnLeases(run Run) {
	unreleased := m.Unreleased(run.Calls)
	for _, c := range run.Changes {
		if unreleased(c) {
			m.Filter.LearnLease(c)
		}
	}
}

// Unlocked observes a request that leaves keys to expire, and the next request after lockcheck has removed those keys.
// The keys are leases if removing them changes no result. Otherwise they limit a rate, or remember the request.
type Unlocked struct{ Once, Next Run }

func (o Unlocked) teach(m *Model) error {
	both := o.Next
	both.Requests = slices.Concat(o.Once.Requests, o.Next.Requests)
	m.Serials.update()
	usual := m.Serials.firstView(both.Order()...)
	now := m.Serials.undisturbedView(both)
	unreleased := m.Unreleased(o.Once.Calls)
	wasRemoved := func(r servicelog.Row) bool {
		return slices.ContainsFunc(o.Once.Changes, func(c contents.Change) bool { return c.Table == r.Table && unreleased(c) })
	}
	usual.Rows = slices.DeleteFunc(slices.Clone(usual.Rows), wasRemoved)
	now.Rows = slices.DeleteFunc(slices.Clone(now.Rows), wasRemoved)
	if m.Serials.differenceOf(usual, now) == "" {
		m.learnLeases(o.Once)
		m.Serials.invalidate()
	}
	return nil
}

// NoteExpiry appends an expiry to incidents if the lease of a worker or a scheduler ran out before the time at.
// It never adds a second expiry. The calls must be interpreted.
func (m *Model) NoteExpiry(incidents []servicelog.Incident, calls servicelog.Calls, at int64) []servicelog.Incident {
	first := calls.Where(m.Requests[0].Has).First()
	sofar := servicelog.Log{Incidents: incidents}
	if sofar.Had(servicelog.LeaseEnded) || first == nil || m.Lease == 0 {
		return incidents
	}
	if end := first.Sent + int64(m.Lease*9/10); at > end {
		return append(incidents, servicelog.Incident{Time: end, Copy: first.Copy, Kind: servicelog.LeaseEnded})
	}
	return incidents
}

// FailedAfterLease reports whether the run r of a job outlasted its lease, took longer than usual, and failed.
// The result is false if the run hung or was refused the lock. The calls must be interpreted.
func (m *Model) FailedAfterLease(r Request, calls servicelog.Calls) bool {
	usual := m.Requests[0]
	late := usual.Lease() > 0 && time.Duration(r.Answered-r.Sent) > max(usual.Lease(), usual.Took)
	failed := r.Status != Succeeded && !r.Reply.Hung
	return late && failed && !calls.During(r.Request).WasDenied()
}
