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
// with a longer lease can tell. The same goes for a written story that lost a lease too early. The run
// must still have its history.
func MayBeTooSlow(r *reports.Run) bool {
	if (r.Status == reports.Violation || r.Status == reports.Inconclusive) && record.HeaderOf(r.History).Moves {
		return read(r.History).movesMayBeTooSlow(r)
	}
	if r.Status != reports.Violation || slices.ContainsFunc(newViolations(r), func(p string) bool { return !slices.Contains(ofLateHolders, p) }) {
		return false
	}
	f := read(r.History)
	if crashes, _ := f.deaths(); len(crashes) > 0 || r.Verdict(checker.Lease) == checker.Violated {
		return false // another run must not hide these
	}
	delay, slow := f.longestDelay(), false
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

// movesMayBeTooSlow is MayBeTooSlow for a story of moves. Its holders outlive their leases on
// purpose, so only the cause of each violation and a measured delay can tell.
func (f *facts) movesMayBeTooSlow(r *reports.Run) bool {
	if r.Status == reports.Inconclusive {
		return f.late
	}
	if crashes, _ := f.deaths(); len(crashes) > 0 {
		return false
	}
	delay := f.longestDelay()
	return !slices.ContainsFunc(newViolations(r), func(name string) bool {
		p := r.Properties[name]
		return p.FollowsFrom != "" || !f.slownessExplains(p, delay)
	})
}

// slownessExplains reports whether a correct lock can show a violation if the machine delays it.
func (f *facts) slownessExplains(p *checker.Property, delay int64) bool {
	switch p.Cause {
	case checker.HolderRefused:
		// A request may time out, and a session that is older than the grant may end.
		slowCall := slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
			return f.h.AnsweredAt(&op) == p.First && p.First-op.Call >= f.lease/20
		})
		return slowCall || delay >= f.lease/20
	case checker.NotRenewed, checker.EndlessErrors:
		// Even a short delay can make requests time out.
		return delay >= f.lease/20
	case checker.TwoHolders, checker.TooMany, checker.WriterShared:
		// A session may end when its heartbeats come late, but not right after the grant.
		return p.Name == checker.Mutex && delay >= f.lease/20 && p.First-p.Witness.Holds[0].From >= f.lease/2
	case checker.LateAnswer, checker.LeaseOver:
		return delay >= f.lease/4 || slices.ContainsFunc(p.Witness.Holds, f.grantedSlowly)
	case checker.HeldWhileCut:
		// The client's timer may have waited longer than anything that lockcheck measures.
		return 4*delay >= min(f.lease, p.Witness.Holds[0].To-p.Witness.Holds[len(p.Witness.Holds)-1].From)
	case checker.NotReleased, checker.KeptForDead:
		return delay >= f.lease/8 // a library may release in the background
	case checker.CallHangs:
		return f.stall >= int64(checker.Recovery)
	case checker.NeverFreed, checker.StillTaken, checker.FreedLate, checker.NotRecovered:
		return f.mayShiftExpiry(delay) && slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
			// Servers that stall may elect a leader, which restarts all leases, but they free the lock in the
			// end. Some libraries report a request that timed out as refused.
			freed := op.Outcome == history.Done && op.Ret > p.First && f.h.Keys[op.Key] == p.Witness.Key
			timedOut := op.Outcome == history.Failed && took(&op) >= f.lease/8 && slices.Contains(p.Witness.Events, int64(op.Index))
			return op.Kind == history.KindAcquire && (freed || timedOut)
		})
	case checker.UnnoticedLoss:
		return delay >= f.lease/4 && (f.can(p.Culprit, client.CanKeep) || f.can(p.Culprit, client.CanNotify))
	case checker.OutlivedLease, checker.ExpiredGrant, checker.KeptAtExit:
		return delay >= f.lease/4
	}
	return false
}

// MayHideStuckLock reports whether a story may have passed only because the machine was slow. A broken
// client may keep renewing a lock that it does not hold. If the machine delays one renewal, the lock expires
// and the flaw stays unseen. The caller should play such a story again with a longer lease.
func MayHideStuckLock(h *history.History) bool {
	f := read(h)
	return f.mayShiftExpiry(f.longestDelay()) && slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		return f.can(h.Processes[op.Process], client.CanKeep) && f.refusedWithoutHolder(&op)
	})
}

// mayShiftExpiry reports whether the given delay, or the delay of a refusal, is long enough to change when a lease ends.
func (f *facts) mayShiftExpiry(delay int64) bool { return max(delay, f.refusalDelay()) >= f.lease/4 }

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

// grantedSlowly reports whether the acquire of a hold took half a lease, although no fault disturbed it.
func (f *facts) grantedSlowly(h checker.Hold) bool {
	return slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
		return int64(op.Index) == h.Acquire && took(&op) >= f.lease/2 && !f.exposed(h.Process, op.Call, op.Ret)
	})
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
	case delay >= f.lease/20: // a lock with keepalive or without a lease needs a measured delay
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
	fastest, slowest := int64(history.Never), int64(0)
	for _, op := range f.h.Ops {
		if f.undisturbedRefusal(&op) && f.h.Terms[op.Term].Until == 0 {
			fastest, slowest = min(fastest, took(&op)), max(slowest, took(&op))
		}
	}
	return max(0, slowest-fastest)
}
