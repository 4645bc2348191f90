package verdict

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file finds the deciding call of a violation in a story. Baselines store the result, so it depends only on the
// order of events, and has no key, no client and no time.

// nameCalls sets the Call of each violated property, if the history is that of a lock's story.
func (f *facts) nameCalls(rep *checker.Report) {
	if !f.Moves || f.ofCopies {
		return
	}
	for i := range rep.Properties {
		if p := &rep.Properties[i]; p.Verdict == checker.Violated {
			p.Call = cmp.Or(pausedCall(p, f.h), decidingCall(p, f.h), checker.NoCall)
		}
	}
}

// pausedCall returns the work in which a thread was paused before a violation, or "". The line is left out, because
// one defect shows at many, and their numbers change with each release.
func pausedCall(p *checker.Property, h *history.History) string {
	if pause := record.PauseBefore(h, p.First); pause != nil {
		return pause.During + ": paused thread"
	}
	return ""
}

// decidingCall returns the call that decides a violation, or "". Where the cause itself points at an operation, the
// place of the fault is left out: any command of a slow acquire gives the same late grant.
func decidingCall(p *checker.Property, h *history.History) string {
	if p.LateGrant() || p.Name == checker.Token {
		return history.Acquire
	}
	if p.Witness == nil {
		return ""
	}
	s := sceneOf(p, h)
	switch p.Kind() {
	case checker.ForeignRelease, checker.InnerRelease, checker.NotReleased, checker.ReleaseThrows, checker.ReleasedWhenGone:
		return history.Release
	case checker.LostRenewed, checker.RenewedWhenGone, checker.Recreated:
		return history.Renew
	case checker.EndlessErrors, checker.GaveUpEarly, checker.Overdue:
		return history.Acquire
	case checker.ShortLease, checker.LongLease, checker.ShrinkingLease:
		return history.Renew
	case checker.HolderRefused, checker.CallHangs, checker.Exception, checker.Swallowed:
		return record.LockCall(s.attempt(p.First).Kind)
	case checker.NotRecovered:
		return s.hitOn(s.attempt(history.Never).Process)
	case checker.NeverFreed, checker.StillTaken, checker.FreedLate:
		return cmp.Or(s.hitBeforeStuck(), s.operationBeforeStuck())
	case checker.GrantedTwice, checker.TwoHolders, checker.TooMany, checker.WriterShared:
		return s.callBetweenGrants()
	}
	return ""
}

// scene is what a story did to a lock until a violation.
type scene struct {
	h       *history.History
	witness *checker.Witness
	ops     []history.Op // on the lock, up to the last one of the witness
	hits    []hit        // before the last event of the witness
	faults  []Fault
}

// hit is a disturbed call, with the indexes of the events between which its move disturbed it.
type hit struct {
	record.Hit
	from, to int64
	time     int64 // of the event at from
}

func sceneOf(p *checker.Property, h *history.History) *scene {
	s := &scene{h: h, witness: p.Witness}
	s.faults = slices.DeleteFunc(Faults(h), func(f Fault) bool { return f.Kind == record.Overtaking })
	last := int64(-1)
	for _, index := range p.Witness.Events {
		last = max(last, index)
	}
	for _, op := range h.Ops {
		if int64(op.Index) <= last && h.Keys[op.Key] == p.Witness.Key {
			s.ops = append(s.ops, op)
		}
	}
	s.hits = slices.DeleteFunc(hitsIn(h), func(x hit) bool { return x.from > last })
	return s
}

func hitsIn(h *history.History) (all []hit) {
	for _, e := range h.Other {
		if e.Process != history.Harness {
			continue
		}
		switch e.F {
		case record.HitEvent:
			x := hit{from: e.Index, to: history.Never, time: e.Time}
			if json.Unmarshal(e.Value, &x.Hit) == nil {
				all = append(all, x)
			}
		case record.MoveEvent, record.TraceEvent:
			if n := len(all); n > 0 {
				all[n-1].to = min(all[n-1].to, e.Index)
			}
		}
	}
	return all
}

// attempt returns the last operation of the witness that began at or before the time until.
func (s *scene) attempt(until int64) history.Op {
	for _, op := range slices.Backward(s.ops) {
		if op.Call <= until && slices.Contains(s.witness.Events, int64(op.Index)) {
			return op
		}
	}
	return history.Op{Process: -1}
}

// lastHit returns the call of the last hit that meets a condition, or "".
func (s *scene) lastHit(condition func(hit) bool) string {
	for _, x := range slices.Backward(s.hits) {
		if condition(x) {
			return x.Call()
		}
	}
	return ""
}

func isGrant(op history.Op) bool { return op.Kind == history.KindAcquire && op.Outcome == history.Done }

// hitOn returns the last disturbed call of a client, or "".
func (s *scene) hitOn(process int32) string {
	return s.lastHit(func(x hit) bool { return process >= 0 && x.Client == s.h.Processes[process] })
}

// hitBeforeStuck returns the last disturbed call that may have left the lock taken, or "". A call did not do that if
// another client asked for the lock afterwards, and got it.
func (s *scene) hitBeforeStuck() string {
	return s.lastHit(func(x hit) bool {
		return !slices.ContainsFunc(s.ops, func(op history.Op) bool {
			return isGrant(op) && int64(op.Index) > x.to && s.h.Processes[op.Process] != x.Client
		})
	})
}

// operationBeforeStuck returns the disturbed operation that may have left the lock taken: the release of the last
// holder, or else an acquire without a grant. It returns "" if that holder never released, or nothing was disturbed.
func (s *scene) operationBeforeStuck() string {
	grant := history.Op{Process: -1, Index: -1}
	for _, op := range s.ops {
		if isGrant(op) && op.Ret >= grant.Ret {
			grant = op
		}
	}
	isRelease := func(op history.Op) bool {
		return op.Kind == history.KindRelease && op.Process == grant.Process && op.Index > grant.Index
	}
	release := slices.IndexFunc(s.ops, isRelease)
	leftBehind := func(op history.Op) bool {
		endedLater := op.Ret >= grant.Call
		emptyHanded := op.Kind == history.KindAcquire && !isGrant(op)
		return emptyHanded && endedLater && s.disturbed(op)
	}
	switch {
	case release < 0 && grant.Process >= 0:
		return ""
	case release >= 0 && s.disturbed(s.ops[release]):
		return history.Release
	case slices.ContainsFunc(s.ops, leftBehind):
		return history.Acquire
	}
	return ""
}

// disturbed reports whether the outcome of an operation is unknown, or a fault hit its client meanwhile.
func (s *scene) disturbed(op history.Op) bool {
	return op.Outcome == history.Unknown || slices.ContainsFunc(s.faults, func(f Fault) bool {
		return f.From <= op.Ret && op.Call <= f.To && slices.Contains(f.On, s.h.Processes[op.Process])
	})
}

// callBetweenGrants returns the last call that was disturbed since the first grant of the witness was asked for.
// If no fault came in that time, a renewal by the first holder decides. Otherwise it returns "".
func (s *scene) callBetweenGrants() string {
	if len(s.witness.Holds) == 0 || len(s.ops) == 0 {
		return ""
	}
	first := slices.MinFunc(s.witness.Holds, func(a, b checker.Hold) int { return cmp.Compare(a.Acquire, b.Acquire) })
	last := slices.MaxFunc(s.witness.Holds, func(a, b checker.Hold) int { return cmp.Compare(a.From, b.From) })
	if call := s.lastHit(func(x hit) bool { return x.to > first.Acquire && x.time <= last.From }); call != "" {
		return call
	}
	faulty := slices.ContainsFunc(s.faults, func(f Fault) bool { return f.From <= last.From && first.From <= f.To })
	renewed := slices.ContainsFunc(s.ops, func(op history.Op) bool {
		between := int64(op.Index) >= first.Acquire && op.Call <= last.From
		return op.Kind == history.KindRenew && between && s.h.Processes[op.Process] == first.Process
	})
	if renewed && !faulty {
		return history.Renew
	}
	return ""
}
