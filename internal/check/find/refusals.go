package find

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/checker/models"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file has the rules of liveness that allow a bound. In their violations, From is when the lock became free.

// MayLastUntil returns the latest time until which a correct service may keep a hold.
func MayLastUntil(k *holds.Lock, h *holds.Hold) int64 {
	switch {
	case h.Freed > 0:
		return h.Freed
	case h.Lease == 0 && k.Unlimited():
		return superseded(k, h.Seen)
	case h.Lease == 0:
		return keptAliveUntil(k, h)
	case k.Keeps(h.Client):
		return min(keptAliveUntil(k, h)+k.LongestLease, never)
	}
	return h.Seen + k.LongestLease
}

// keptAliveUntil returns until when the client of a hold may have kept its session, or renewed in the background.
func keptAliveUntil(k *holds.Lock, h *holds.Hold) int64 {
	end := h.Ended
	switch {
	case h.Release != none && k.Watched: // a client may renew the lock until its release returns
		end = k.AnsweredAt(k.Op(h.Release))
	case h.Release != none && h.Inner: // an inner release may have ended the promise, but not the grant
		end = k.Ops[h.Release].Call
	case h.Inner && h.End != holds.ByReacquire:
		end = never
	}
	if exit := k.ExitAfter(h.Client, k.First(h).Ret); exit.Time <= end {
		end = max(exit.Time, exit.Seen) // it may have held on long after it was last heard
	}
	return max(end, h.Seen)
}

// superseded returns the time by which a later grant has proved the end of a hold that stood at t, or never.
func superseded(k *holds.Lock, t int64) int64 {
	for n := k.ConfirmedBefore(t); n < len(k.Holds) && !k.Shared(); n++ {
		if k.Holds[n].Asked >= t {
			return k.Holds[n].Confirmed
		}
	}
	return never
}

func period(from, to int64, of int) evidence.Period {
	return evidence.Period{Span: evidence.Span{From: from, To: to}, Of: of}
}

// beforeRecord returns the time until which a grant from before the record may have lasted.
func (s *search) beforeRecord() int64 {
	end := s.BeforeRecord(s.LongestLease)
	if s.Unlimited() {
		return max(end, superseded(s.Lock, s.Begin()))
	}
	return end
}

// periodsOf returns the times in which some holds may have kept the lock.
func (s *search) periodsOf(counts func(*holds.Hold) bool) []evidence.Period {
	all := make([]evidence.Period, 0, len(s.Holds))
	for i := range s.Holds {
		if h := &s.Holds[i]; counts(h) {
			all = append(all, period(h.Asked, MayLastUntil(s.Lock, h), i))
		}
	}
	return all
}

// mayBeHeld returns the times in which any hold may have kept the lock.
func (s *search) mayBeHeld() *evidence.Periods {
	if s.held == nil {
		s.held = new(evidence.NewPeriods(s.periodsOf(func(*holds.Hold) bool { return true })))
	}
	return s.held
}

// refusals returns the acquires that the service refused, in the order of their answers.
func (s *search) refusals() (all []*history.Op) {
	for _, i := range s.Misses {
		if op := s.Op(i); s.Refused(op) {
			all = append(all, op)
		}
	}
	slices.SortFunc(all, func(x, y *history.Op) int { return cmp.Compare(x.Ret, y.Ret) })
	return all
}

// refusedWhileFree finds the acquires that were refused although nobody can have held the lock for longer than the bound.
func (s *search) refusedWhileFree() {
	refusals := s.refusals()
	s.Tested.Waited = len(refusals) > 0 || s.anyWaited()
	if len(refusals) > 0 {
		s.refusedDespite(spec.RefusedWhileFree, refusals, s.mayBeHeld())
	}
}

// anyWaited reports whether a grant was requested while another client held the lock.
func (s *search) anyWaited() bool {
	over := int64(-1)
	for i := range s.Holds {
		h := &s.Holds[i]
		if h.Asked < over && !h.Resumed() {
			return true
		}
		over = max(over, h.Ended)
	}
	return false
}

func (s *search) refusedDespite(rule spec.Rule, refusals []*history.Op, held *evidence.Periods) {
	bound := s.Limit()
	unrecorded := period(0, s.beforeRecord(), none)
	for _, op := range refusals {
		last := held.Latest(op.Ret)
		if last.To <= unrecorded.To {
			last = unrecorded
		}
		if refused := s.RefusedFrom(op); refused-last.To > bound {
			s.report(breach(rule, op, refused-bound, op.Ret).by(last.Of, none).lasting(last.To, refused))
		}
	}
}

// readersRefused finds the readers that were refused although no writer can have held the lock or waited for it.
func (s *search) readersRefused() {
	if s.Kind.Name != models.RWLock {
		return
	}
	byWriters := s.periodsOf(func(h *holds.Hold) bool { return !h.Reader || h.Mixed })
	for _, i := range s.Misses {
		if op := s.Op(i); op.Outcome == history.Failed && !s.Reads(op) {
			byWriters = append(byWriters, period(op.Call, op.Ret+s.LongestLease, none))
		}
	}
	readers := slices.DeleteFunc(s.refusals(), func(op *history.Op) bool {
		own := s.LastBefore(op.Process, op.Call)
		return !s.Reads(op) || own != none && MayLastUntil(s.Lock, &s.Holds[own]) >= op.Call
	})
	s.refusedDespite(spec.ReaderRefused, readers, new(evidence.NewPeriods(byWriters)))
}

// effort is a series of acquires by one client, none of which was granted.
type effort struct {
	began    int64
	attempts []*history.Op // the last ones: enough to outlast the bound
}

// minAttempts is how often a client must have asked in vain before errors prove anything.
const minAttempts = 3

// starved finds the clients that kept asking in vain for longer than the bound, while nobody can have held the lock.
func (s *search) starved() {
	bound := s.Limit()
	unrecorded := s.beforeRecord()
	efforts := map[int32]*effort{} // by client
	for _, i := range s.Misses {
		op := s.Op(i)
		if op.RetIndex < 0 {
			continue // the record ends before the answer
		}
		e := efforts[op.Process]
		if e == nil || !s.goesOn(e, op) {
			e = &effort{began: op.Call}
			efforts[op.Process] = e
		}
		attempt := s.Attempt(op)
		since := attempt.From - bound
		e.attempts = append(e.attempts, op)
		for len(e.attempts) > minAttempts && e.attempts[1].Call < since {
			e.attempts = e.attempts[1:]
		}
		if len(e.attempts) < minAttempts || e.attempts[0].Call >= since {
			continue
		}
		previous := e.attempts[len(e.attempts)-2]
		since = min(since, s.Attempt(previous).To)
		if s.paused(e.attempts[0], e.attempts[1]) {
			since = min(since, s.Attempt(e.attempts[0]).To)
		}
		last := s.mayBeHeld().Latest(attempt.To)
		if free := max(last.To, unrecorded); free < since {
			s.report(breach(spec.Starved, op, since, attempt.To).by(last.Of, none).lasting(max(e.began, free), attempt.From))
		}
	}
}

// goesOn reports whether an attempt belongs to an effort.
func (s *search) goesOn(e *effort, op *history.Op) bool {
	last := e.attempts[len(e.attempts)-1]
	errors := !s.Refused(last) && !s.Refused(op)
	return s.ExitAfter(op.Process, e.began).Time >= op.Call && (errors || !s.paused(last, op))
}

func (s *search) paused(last, next *history.Op) bool {
	return next.Call-s.Attempt(last).To > s.LongestPause(s.Limit())
}
