package verdict

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// MayBeTooSlow reports whether a slow machine can explain all violations of a run: the service
// kept its promises, and a client outlived its lease although no fault disturbed it. Only a run
// with a longer lease can tell. The same goes for a story with a [CalmLease], and for a written story
// that lost a lease too early. The run must still have its history.
func MayBeTooSlow(r *reports.Run) bool {
	if (r.Status == reports.Violation || r.Status == reports.Inconclusive) && record.HeaderOf(r.History).Moves {
		return CalmLease(r) > 0 || r.Status == reports.Inconclusive && read(r.History).late
	}
	others := slices.DeleteFunc(newViolations(r), func(name string) bool {
		return needsCalm(r.Properties[name]) && needsTime(r.Properties[name], r.TTL)
	})
	if r.Status != reports.Violation || slices.ContainsFunc(others, func(p string) bool { return !slices.Contains(ofLateHolders, p) }) {
		return false
	}
	f := read(r.History)
	if crashes, _ := f.deaths(); len(crashes) > 0 || r.Verdict(checker.Lease) == checker.Violated {
		return false // another run must not hide these
	}
	if len(others) == 0 { // a busy machine is a disturbance that the history does not have
		return true
	}
	delay := f.longestDelay()
	slow := false
	for a, b := range f.takeovers {
		// If a did not outlive its lease, b may have heard of its grant too late.
		switch t := b.grant.Ret; cmp.Or(f.lateness(a, t, delay), f.lateness(b, t, delay)) {
		case unexplained:
			return false
		case bySlowness:
			slow = true
		case byFault:
			if len(f.excuses[checker.Mutex]) == 0 {
				return false
			}
		}
	}
	return slow
}

// MayHideStuckLock reports whether a story may have passed only because the machine was slow. A broken
// client may keep renewing a lock that it does not hold. If the machine delays one renewal, the lock expires
// and the flaw stays unseen. The caller should play such a story again with a longer lease.
func MayHideStuckLock(h *history.History) bool {
	f := read(h)
	mayShiftExpiry := max(f.longestDelay(), f.refusalDelay()) >= f.lease/4
	return mayShiftExpiry && slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		return f.can(h.Processes[op.Process], client.CanKeep) && f.refusedWithoutHolder(&op)
	})
}

// refusedWithoutHolder reports whether an operation is an undisturbed acquire that failed while no client held its lock.
// A client that is recovering from a fault fails in that way with any lease, so it does not count.
func (f *facts) refusedWithoutHolder(op *history.Op) bool {
	holds := func(s *section) bool { return s.grant.Key == op.Key && s.grant.Call <= op.Ret && op.Call <= s.end }
	recovering := f.exposed(f.h.Processes[op.Process], op.Call-int64(checker.Recovery), op.Call)
	return f.undisturbedRefusal(op) && !recovering && !slices.ContainsFunc(f.sections, holds)
}

// undisturbedRefusal reports whether an operation is a failed acquire that no fault can have affected.
func (f *facts) undisturbedRefusal(op *history.Op) bool {
	return op.Kind == history.KindAcquire && op.Outcome == history.Failed && !f.exposed(f.h.Processes[op.Process], op.Call, op.Ret)
}

// cause says why a client was still in its section when another one had the lock.
type cause int

const (
	unexplained cause = iota
	bySlowness
	byFault
)

// lateness returns why the client of a section may have lost its lock by t.
func (f *facts) lateness(s *section, t, delay int64) cause {
	op := s.confirmation(t)
	began := op.Call
	if op == s.grant && f.can(s.client, client.CanWait) {
		began = max(began, op.Ret-delay) // the time before was spent waiting
	}
	// On a slow machine, a fault in the second half of the lease is not to blame: the client
	// was already late.
	blameFaultsUntil := t
	if delay >= f.lease/4 {
		blameFaultsUntil = min(t, began+f.lease/2)
	}
	switch {
	case f.exposed(s.client, began, blameFaultsUntil):
		return byFault
	case t-began < f.lease/2:
		return unexplained
	case f.leased() && !f.can(s.client, client.CanKeep):
		return bySlowness
	case !dwarfs(f.lease, delay): // a lock with keepalive or without a lease needs a measured delay
		return bySlowness
	}
	return unexplained
}

// longestDelay returns how long the machine kept lockcheck or an undisturbed holder waiting.
func (f *facts) longestDelay() int64 { return f.longestDelayOf(0, history.Done, history.Failed) }

// longestDelayOf is longestDelay for the operations with some outcomes. A fault disturbs its clients for the
// time recovery beyond its end.
func (f *facts) longestDelayOf(recovery time.Duration, outcomes ...history.Outcome) int64 {
	delay := f.stall
	for _, s := range f.sections {
		for _, op := range s.ops {
			if slices.Contains(outcomes, op.Outcome) && took(op) > delay && !f.exposed(s.client, op.Call-int64(recovery), op.Ret) {
				delay = took(op)
			}
		}
	}
	return delay
}

// refusalDelay returns how much longer the slowest undisturbed refusal took than the fastest. It measures
// the machine while nobody holds the lock. Acquires that were told to wait do not count.
func (f *facts) refusalDelay() int64 {
	fastest := int64(history.Never)
	slowest := int64(0)
	for _, op := range f.h.Ops {
		if f.undisturbedRefusal(&op) && f.h.Terms[op.Term].Until == 0 {
			fastest = min(fastest, took(&op))
			slowest = max(slowest, took(&op))
		}
	}
	return max(0, slowest-fastest)
}
