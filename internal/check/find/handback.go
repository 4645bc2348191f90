package find

import (
	"sort"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file has the rules of liveness for a hold that kept others out after its release, its shutdown or its death.

// handback is the end of a hold after which the lock must be free at once, and not only when the lease ends.
type handback struct {
	rule        spec.Rule // "" if the client did not give the lock back
	began, done int64
	due         int64 // the lock may be refused until then
	since       int64 // a fault from this time on may have played a part
}

func (s *search) handbackOf(h *holds.Hold) handback {
	first := s.First(h)
	if h.End == holds.ByShutdown && !h.Continued && s.Can(h.Client, evidence.CanShutDown) {
		if exit := s.ExitOfGrant(h.Client, first.Call, first.Ret); exit.Closed > 0 && h.Seen <= exit.Time {
			return handback{spec.KeptAtExit, exit.Time, exit.Closed, exit.Closed + evidence.ShutdownGrace(s.Requested), first.Ret}
		}
	}
	if h.Continued || !s.ReleasedWith(h, history.Done) || s.Requested == 0 {
		return handback{}
	}
	op := s.Op(h.Release)
	inLease := s.Keeps(h.Client) || op.Ret < h.Expiry(h.Asked)
	if !inLease || min(h.Ended, h.Believed) < op.Call {
		return handback{}
	}
	return handback{spec.NotReleased, op.Call, op.Ret, op.Ret + s.Requested/2, first.Call - s.LongestLease}
}

// keptAfterHandback finds the refusals that only a hold can explain whose client had given the lock back.
func (s *search) keptAfterHandback() {
	refusals := s.refusals()
	for n := range s.Holds {
		back := s.handbackOf(&s.Holds[n])
		if back.rule == "" {
			continue
		}
		first := sort.Search(len(refusals), func(i int) bool { return refusals[i].Ret > back.due })
		if first == len(refusals) {
			continue
		}
		taken := s.takenAgain(n, back, refusals[first].Ret)
		for _, op := range refusals[first:] {
			if op.Ret >= taken {
				break
			}
			if refused := s.RefusedFrom(op); refused > back.due {
				s.report(breach(back.rule, op, back.since, op.Ret).by(n, none).lasting(back.done, refused))
			}
		}
	}
}

// takenAgain returns the time from which another hold may be in the way, after hold n was given back.
// It stops at the first such time that is not after soon.
func (s *search) takenAgain(n int, back handback, soon int64) int64 {
	h := &s.Holds[n]
	asked := s.First(h).Call
	first := int64(never)
	for step := 1; step < len(s.Holds) && first > soon; step++ {
		x := &s.Holds[(n+step)%len(s.Holds)] // the next holds are the most likely ones
		own := x.Client == h.Client && x.Asked <= back.began
		lingers := x.Freed == 0 && (x.Seen > asked || s.Shared()) // a service may end a lease late
		if !own && (lingers || MayLastUntil(s.Lock, x) >= back.done) {
			first = min(first, x.Asked)
		}
	}
	return first
}

// keptForTheDead finds the refusals that only a dead client's hold can explain, long after its lease. The living
// holders of a semaphore or a read-write lock hide that from the other rules, because the lock is never free for long.
func (s *search) keptForTheDead() {
	var dead []int
	for n := range s.Holds {
		h := &s.Holds[n]
		died := h.Early == holds.ByDeath || h.End == holds.ByShutdown
		if died && h.Lease > 0 && h.Freed == 0 {
			dead = append(dead, n)
		}
	}
	if !s.Shared() || len(dead) == 0 {
		return
	}
	counted := s.mayBeCounted()
	for _, op := range s.refusals() {
		if s.mayLackRoom(&counted, op) {
			continue
		}
		for _, n := range dead {
			h := &s.Holds[n]
			end := MayLastUntil(s.Lock, h)
			if refused := s.RefusedFrom(op); refused-end > s.Limit() {
				s.report(breach(spec.KeptForDead, op, s.First(h).Call-s.LongestLease, op.Ret).by(n, none).lasting(end, refused))
			}
		}
	}
}

// mayBeCounted returns the times for which the service may count each section.
func (s *search) mayBeCounted() evidence.Periods {
	var all []evidence.Period
	for n := range s.Holds {
		h := &s.Holds[n]
		due := MayLastUntil(s.Lock, h) + s.Limit() // a service may end a lease late
		if back := s.handbackOf(h); back.rule != "" {
			due = back.due
		}
		if !h.Continued {
			all = append(all, period(s.First(h).Call, due, n))
		}
	}
	return evidence.NewPeriods(all)
}

// mayLackRoom reports whether the sections that the service may still count can explain a refusal.
func (s *search) mayLackRoom(counted *evidence.Periods, op *history.Op) bool {
	inTheWay := 0
	for p := range counted.Meeting(s.Attempt(op)) {
		h := &s.Holds[p.Of]
		inTheWay++
		own := h.Client == op.Process && MayLastUntil(s.Lock, h) >= op.Call // a lock may refuse its own holder
		if own || inTheWay >= s.Permits() {
			return true
		}
	}
	return false
}
