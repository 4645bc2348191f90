package verdict

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// This file measures the delays in a story, and names the lease at which they cannot matter. It excuses nothing:
// only a replay at that lease tells a real flaw from a slow machine.

const (
	// delaysPerLease says when a lease dwarfs a delay. Some libraries give a request only a twentieth of the lease.
	delaysPerLease = 20
	// longestCalmLease ends the doubt: a violation that returns at such a lease stands, whatever the delays.
	longestCalmLease = 32 * time.Second
	// pollingLease is the lease from which a waiter's delay counts as growing with the lease, and not as a polling interval.
	pollingLease = 8 * time.Second
)

func dwarfs(lease, delay int64) bool { return lease > delaysPerLease*delay }

// CalmLease returns the lease at which a story's violations must return, because the delays of its run may explain
// all of them. It returns 0 if the violations stand as they are, and for any other run. The run must still have
// its history.
//
// The lease is doubled, and not rounded, so that a lock which mishandles parts of a second still does so.
func CalmLease(r *reports.Run) time.Duration {
	f, delay, explains := explainingDelay(r)
	if !explains {
		return 0
	}
	calm := f.lease
	least := f.leaseBeyondPolling(r)
	for (!dwarfs(calm, delay) || calm < least) && 2*calm <= int64(longestCalmLease) {
		calm *= 2
	}
	if calm == f.lease {
		return 0
	}
	return time.Duration(calm)
}

// leaseBeyondPolling returns the lease at which a waiter's delay must return to show that it grows with the lease.
// It returns 0 if the run has no such delay.
func (f *facts) leaseBeyondPolling(r *reports.Run) int64 {
	p, _ := FirstFlaw(r)
	switch {
	case p == nil || f.lease >= int64(pollingLease):
		return 0
	case p.Cause == checker.NoProgress:
		return int64(pollingLease)
	case p.Cause != checker.SlowHandOver && p.Cause != checker.Overdue:
		return 0
	}
	handOvers, overdue := WaitTimes(f.h)
	return int64(max(pollingLease, 4*slices.Max(append(handOvers, overdue)))) // a third of that lease is more than the delay
}

// WithinDelay reports whether the only violation of a story is a loss notice that came late by no more than the
// measured delays. No lease changes that. The notice waits twice: in the client, and then in lockcheck.
func WithinDelay(r *reports.Run) bool {
	_, delay, explains := explainingDelay(r)
	if !explains || len(newViolations(r)) > 1 {
		return false
	}
	p, _ := FirstFlaw(r)
	if p == nil || p.Cause != checker.HeldWhileCut {
		return false
	}
	holds := p.Witness.Holds
	overlap := holds[0].To - holds[len(holds)-1].From
	return overlap <= 2*delay
}

// explainingDelay returns the longest delay before the violations of a lock's story, and reports whether some delay can
// make a correct lock show all of them.
func explainingDelay(r *reports.Run) (f *facts, delay int64, explains bool) {
	if r.Status != reports.Violation || !record.HeaderOf(r.History).Moves {
		return nil, 0, false
	}
	f = read(r.History)
	if crashes, _ := f.deaths(); len(crashes) > 0 || f.ofCopies || f.lease <= 0 {
		return nil, 0, false
	}
	for _, name := range newViolations(r) {
		p := r.Properties[name]
		if !f.delayMayExplain(p) {
			return nil, 0, false
		}
		from, to := f.spanOf(p.Witness)
		if needsCalm(p) {
			to = p.First
			delay = max(delay, f.longestOvertaking())
		}
		delay = max(delay, f.delayDuring(from, to))
	}
	return f, delay, true
}

// longestOvertaking returns for how long a message was held back at most, among those that count as no fault.
func (f *facts) longestOvertaking() (longest int64) {
	for _, x := range f.faults {
		if held := x.To - x.From; x.Kind == record.Overtaking && held < f.lease/4 {
			longest = max(longest, held)
		}
	}
	return longest
}

// delayMayExplain reports whether a correct lock can show a violation if the machine delays it for long enough.
func (f *facts) delayMayExplain(p *checker.Property) bool {
	switch {
	case !needsTime(p, time.Duration(f.lease)):
		return false
	case p.Cause == checker.LateDeadline: // a deadline counts from the request, so a delay only shortens the hold
		return false
	case p.Cause == checker.CallHangs: // its limit is many times any delay that a run survives
		return false
	case p.LateGrant():
		return !f.faultHeldAnswer(p)
	case p.Cause == checker.NeverFreed, p.Cause == checker.StillTaken:
		return !f.stayedTaken(p)
	}
	return true
}

// stayedTaken reports whether the servers refused a lock promptly, and until the end of the story. Servers that stall
// may elect a leader, which restarts all leases, but they free the lock in the end. A slow refusal proves nothing,
// because some libraries report a request that timed out as refused.
func (f *facts) stayedTaken(p *checker.Property) bool {
	return !slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
		if op.Kind != history.KindAcquire || f.h.Keys[op.Key] != p.Witness.Key {
			return false
		}
		granted := op.Outcome == history.Done && op.Ret > p.First
		slowRefusal := op.Outcome == history.Failed && !dwarfs(f.lease, took(&op))
		return granted || slowRefusal && slices.Contains(p.Witness.Events, int64(op.Index))
	})
}

// faultHeldAnswer reports whether the culprit of a late grant got its answer only after a fault that had lasted for a
// lease. The grant is then late on the quickest machine.
func (f *facts) faultHeldAnswer(p *checker.Property) bool {
	for _, op := range f.h.Ops {
		isLateGrant := func(h checker.Hold) bool { return h.Acquire == int64(op.Index) && h.Process == p.Culprit }
		held := func(s *record.Span) bool {
			return slices.Contains(s.On, p.Culprit) && s.Until() <= op.Ret && s.Until()-max(s.Asked, op.Call) >= f.lease
		}
		if slices.ContainsFunc(p.Witness.Holds, isLateGrant) && slices.ContainsFunc(f.effects, held) {
			return true
		}
	}
	return false
}

// spanOf returns the time from the first use of a witness's lock until the witness's last answer. That leaves out
// the clients' warm-up, whose first calls are slow on any machine.
func (f *facts) spanOf(w *checker.Witness) (from, to int64) {
	from = history.Never
	to = -1
	for _, op := range f.h.Ops {
		if w == nil || op.Key < 0 || f.h.Keys[op.Key] != w.Key {
			continue
		}
		from = min(from, op.Call)
		if slices.Contains(w.Events, int64(op.Index)) {
			to = max(to, op.Ret)
		}
	}
	if to < 0 {
		return 0, history.Never
	}
	return from, to
}

// delayDuring returns the longest delay in a part of a story: a stall of lockcheck, an undisturbed call, or
// lockcheck's own work on a client.
func (f *facts) delayDuring(from, to int64) int64 {
	delay := max(f.stall, f.refusalDelay())
	measure := func(began, ended int64) {
		if began <= to && ended >= from && ended != history.Never {
			delay = max(delay, ended-began)
		}
	}
	for _, op := range f.h.Ops {
		recovering := f.exposed(f.h.Processes[op.Process], op.Call-int64(checker.Recovery), op.Ret)
		if !recovering && f.isPrompt(&op) {
			measure(op.Call, f.h.AnsweredAt(&op))
		}
	}
	// A fault on the servers disturbs every client from its request on, so its own time is part of the fault.
	isServer := func(target string) bool {
		_, isClient := f.clients[target]
		return !isClient
	}
	for _, s := range f.effects {
		if !slices.ContainsFunc(s.On, isServer) {
			measure(s.Asked, s.Effective)
			measure(s.Healing, s.Over)
		}
	}
	for _, p := range record.Pauses(f.h.Other) {
		measure(p.From.Time, p.To.Time)
	}
	for i, e := range f.h.Other {
		if i > 0 && e.Process == history.Harness && e.F == record.StartedEvent {
			measure(f.h.Other[i-1].Time, e.Time)
		}
	}
	return delay
}

// isPrompt reports whether an operation has no reason to take time. A refusal may include the library's own
// retries, and the grant of a lock that was in use may include a wait.
func (f *facts) isPrompt(op *history.Op) bool {
	if op.Kind != history.KindAcquire {
		return true
	}
	inUse := func(s *section) bool {
		ofSameLock := s.grant != op && s.grant.Key == op.Key
		return ofSameLock && s.grant.Call <= op.Ret && op.Call-f.lease <= s.end
	}
	mayWait := f.can(f.h.Processes[op.Process], client.CanWait) && slices.ContainsFunc(f.sections, inUse)
	return op.Outcome == history.Done && !mayWait
}
