package find

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// largestCrowd limits the holds, beyond the permits, with which one grant is reported to overlap. In a history in which
// nobody releases, each grant overlaps all earlier ones.
const largestCrowd = 16

// overlaps finds the grants that a client received while the beliefs of others left no room for it. It reports one
// violation for each of those others.
//
// A belief begins when the client reads the answer that its acquire succeeded. Lockcheck
// itself observed both ends of each belief, so nothing is uncertain here. With
// holds ordered by confirmation, a grant overlaps an earlier hold if and only if it was
// confirmed before that hold's end.
func (s *search) overlaps() {
	var standing, rivals []int
	for i := range s.Holds {
		h := &s.Holds[i]
		if !h.EverBelieved() {
			continue
		}
		standing = slices.DeleteFunc(standing, func(n int) bool { return s.Holds[n].Believed <= h.Confirmed })
		rivals = rivals[:0]
		for _, n := range standing {
			if earlier := &s.Holds[n]; earlier.Excludes(h) && s.overlapDespiteSkew(earlier, h) {
				rivals = append(rivals, n)
			}
		}
		standing = append(standing, i)
		if !s.Fill(rivals) {
			continue
		}
		for _, n := range rivals {
			v := s.between(s.kindOfOverlap(n, i), n, i)
			s.report(v.lasting(h.Confirmed, s.OverlapEnd(&s.Holds[n], h)))
		}
		if len(rivals) > s.Permits()+largestCrowd {
			first := slices.MinFunc(rivals, func(x, y int) int { return cmp.Compare(s.Holds[x].Believed, s.Holds[y].Believed) })
			standing = slices.DeleteFunc(standing, func(n int) bool { return n == first })
		}
	}
}

// overlapDespiteSkew reports whether hold a and the later hold b prove a double holder, although their
// clocks may differ. A short hold inside a long one overlaps it only briefly, however far
// from its ends it lies. It counts if not even twice the skew would move it out.
func (s *search) overlapDespiteSkew(a, b *holds.Hold) bool {
	overlap := min(a.Believed, b.Believed) - b.Confirmed
	return overlap > s.Skew || Separation(a.Confirmed, a.Believed, b.Confirmed, b.Believed)/2 > s.Skew
}

// Separation returns how far one of two intervals must move to lie outside the other.
func Separation(from1, to1, from2, to2 int64) int64 { return min(to1-from2, to2-from1) }

func (s *search) kindOfOverlap(hold, rival int) spec.Rule {
	a := &s.Holds[hold]
	taken := s.Holds[rival].Confirmed
	switch {
	case s.Watched && s.heldWhileCut(a, taken):
		return spec.HeldWhileCut
	case s.Watched && s.usedUp(a, taken):
		return spec.UsedUp
	}
	return spec.Overlap
}

// heldWhileCut reports whether a holder that promises to report its losses was cut off when its lock was taken.
func (s *search) heldWhileCut(h *holds.Hold, taken int64) bool {
	if !s.Can(h.Client, evidence.CanNotify) {
		return false
	}
	first := s.First(h)
	cut := int64(never)
	for _, f := range s.FaultsOf(h.Client) {
		switch {
		case !f.During(first.Call, taken):
		case !f.Breaks:
			return false
		case f.From > first.Ret && f.To >= taken:
			cut = min(cut, f.From)
		}
	}
	if cut == never || h.Lease > 0 {
		return cut < never
	}
	for _, i := range s.missesFrom(cut + s.Requested/4) {
		op := s.Op(i)
		if op.Call >= taken {
			break
		}
		if s.Refused(op) && op.Ret < taken && !s.Exposed(op.Process, op.Call, op.Ret) {
			return true
		}
	}
	return false
}

// missesFrom returns the acquires that were not granted, and were called at t or later.
func (s *search) missesFrom(t int64) []int32 {
	n, _ := slices.BinarySearchFunc(s.Misses, t, func(i int32, t int64) int { return cmp.Compare(s.Ops[i].Call, t) })
	return s.Misses[n:]
}

// usedUp reports whether a client waited for the lock, and lost it within half a lease.
func (s *search) usedUp(h *holds.Hold, taken int64) bool {
	first := s.First(h)
	if h.Lease == 0 || s.Exposed(h.Client, first.Call, taken) {
		return false
	}
	return s.earliestGrant(&s.Holds[s.LastBefore(h.Client, first.Ret)]) > max(first.Call, taken-s.Requested/2)
}

// unnoticedLosses finds the clients that claimed a lock which another client had certainly got.
func (s *search) unnoticedLosses() {
	answered := map[int32]int64{} // by client: when it last heard that it had the lock
	for _, i := range s.Calls {
		op := s.Op(i)
		if evidence.Granted(op) {
			answered[op.Process] = op.Ret
		}
		if seen, held := answered[op.Process]; held && s.Says(op, "true") {
			s.claim(s.LastBefore(op.Process, op.Call), op, seen, op.Call, op.Call)
		}
	}
	for n := range s.Holds {
		h := &s.Holds[n]
		reports := s.Keeps(h.Client) && s.Can(h.Client, evidence.CanNotify)
		if end := min(h.Believed, s.End()); reports && (h.Lease > 0 || !h.Continued) {
			s.claim(n, nil, h.Seen, end-s.LongestLease, end)
		}
	}
}

// claim judges that the client of hold n claimed its lock from due to end, by a check or else by silence.
// The service had last confirmed the lock at the time seen.
func (s *search) claim(n int, check *history.Op, seen, due, end int64) {
	if s.Watches(s.Holds[n].Client) {
		due -= s.LongestLease
	}
	if due <= seen {
		return
	}
	if rival := s.displacer(n, seen, due); rival != none {
		v := breach(spec.UnnoticedLoss, check, due+1, end).by(n, rival)
		if check != nil {
			end = check.Ret
		}
		s.report(v.lasting(s.Holds[rival].Confirmed, end))
	}
}

// expiredGrants finds the grants that a client accepted although they were over when they arrived.
func (s *search) expiredGrants() {
	for n := range s.Holds {
		h := &s.Holds[n]
		op := s.Op(h.Answer)
		over := s.heldBackBeyond(op)
		if over == never {
			continue
		}
		soon := op.Ret + s.Requested/2
		rival := s.displacer(n, op.Ret, min(soon, h.Ended))
		if rival != none || s.HasDeadline(op) && s.toldOfLoss(h) < soon {
			s.report(breach(spec.ExpiredGrant, op, op.Call, op.Ret).by(n, rival).lasting(over, op.Ret))
		}
	}
}

// heldBackBeyond returns the end of a grant that a fault has held back for a quarter of a lease beyond that end,
// if its client could know. Otherwise it returns never.
func (s *search) heldBackBeyond(op *history.Op) int64 {
	const nothingLeft = 1 // the TTL of a lease that was over at the answer
	term := s.Terms[op.Term]
	knows := op.Kind == history.KindAcquire && (term.Until > 0 || term.TTL == nothingLeft)
	over := int64(never)
	if !knows || op.Ret-op.Call < s.Requested {
		return over
	}
	for _, f := range s.FaultsAround(op.Process) {
		end := max(term.Until, max(f.From, op.Call)+s.Requested)
		if f.Breaks && min(f.To, op.Ret) >= end+s.Requested/4 {
			over = min(over, end)
		}
	}
	return over
}

// toldOfLoss returns when the client of a hold heard that it had lost the lock, or never.
func (s *search) toldOfLoss(h *holds.Hold) int64 {
	switch {
	case !h.End.Lost():
		return never
	case h.End == holds.ByFailedRelease && h.Release != none:
		return s.Ops[h.Release].Ret
	}
	return h.Ended
}

// overOnArrival finds the waiters whose deadline had passed when they got the lock, which another client then got at once.
func (s *search) overOnArrival() {
	for n := range s.Holds {
		h := &s.Holds[n]
		op := s.Op(h.Answer)
		_, deadline := s.Term(op)
		if h.Resumed() || deadline == 0 || deadline > op.Ret {
			continue
		}
		if rival := s.displacer(n, h.Confirmed, h.Ended); rival != none && s.usedUp(h, s.Holds[rival].Confirmed) {
			s.report(breach(spec.OverOnArrival, op, op.Call, op.Ret).by(n, rival).lasting(op.Call, op.Ret))
		}
	}
}
