package checker

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// This file says why a client still relied on a lock that the service had rightly given to another.
// The exact cause is known only in a story of moves, whose history has every fault and every request.

// outlivedCause says why the client of hold a still relied on its lease when b was confirmed.
func (cs *claims) outlivedCause(k *lock, a, b *hold) string {
	switch {
	case !cs.moves:
	case cs.keepers[a.process] && !cs.hindered(a.process, a.asked, b.confirmed):
		return NotRenewed
	case cs.h.Terms[cs.h.Ops[a.answer].Term].Until > 0:
		return LateDeadline
	case cs.heldOnWhileCut(k, a, b):
		return HeldWhileCut
	case cs.usedUp(k, a, b):
		return UsedUp
	}
	return OutlivedLease
}

// sessionCause says why hold b was confirmed during hold a, which has no lease, and who broke a
// promise, if that is known. The cause is otherwise if no fault explains it.
func (cs *claims) sessionCause(k *lock, a, b *hold, otherwise string) (cause, culprit string) {
	switch {
	case cs.heldOnWhileCut(k, a, b):
		return HeldWhileCut, cs.processName(a.process)
	case cs.mayHaveLostSession(a, b.confirmed):
		return LostSession, ""
	}
	return otherwise, ""
}

// heldOnWhileCut reports whether the client of hold a promises to report its losses, and was cut off
// from the servers when b was confirmed. It could read its own clock, so it had to stop before that.
func (cs *claims) heldOnWhileCut(k *lock, a, b *hold) bool {
	if !cs.moves || !cs.can(a.process, canNotify) {
		return false
	}
	cut := int64(never)
	for _, f := range cs.clientFaults[a.process] {
		switch {
		case !f.during(a.asked, b.confirmed):
		case f.freezes || f.fatal || f.jumps():
			return false
		case f.from > a.confirmed && f.to >= b.confirmed:
			cut = min(cut, f.from)
		}
	}
	if cut == never || a.lease > 0 {
		return cut < never
	}
	// A session may end with its connection, and no clock foretells that. A refusal well after the cut
	// shows that this one lasted until a timeout.
	return slices.ContainsFunc(k.misses, func(i int32) bool {
		op := &cs.h.Ops[i]
		return cs.refused(op) && op.Call >= cut+cs.requested/4 && op.Ret < b.confirmed && !cs.exposed(op.Process, op.Call, op.Ret)
	})
}

// usedUp reports whether the client of hold a waited for the lock, and lost it to b within half a lease
// of the earliest time at which it can have got it. No delay explains that.
func (cs *claims) usedUp(k *lock, a, b *hold) bool {
	if !cs.moves || a.lease == 0 || cs.h.Ops[a.answer].Kind != history.KindAcquire || cs.exposed(a.process, a.asked, b.confirmed) {
		return false
	}
	return cs.earliestGrant(k, a) > max(a.asked, b.confirmed-cs.requested/2)
}

// earliestGrant returns the earliest time at which the service can have granted a hold: when it was asked for, or
// when the holds that it waited for left room.
func (cs *claims) earliestGrant(k *lock, h *hold) int64 {
	var ahead []int
	for i := range k.holds {
		x := &k.holds[i]
		excludes := x.process != h.process && !(x.shared && h.shared)
		// A later renewal continues a hold that the client was already waiting for.
		cameFirst := x.confirmed < h.asked || x.resumed() && x.confirmed < h.confirmed
		if excludes && cameFirst {
			ahead = append(ahead, i)
		}
	}
	keptUntil := func(i int) int64 {
		x := &k.holds[i]
		released := x.end == byRelease && x.freed > 0
		if cs.keepers[x.process] && released && !cs.exposed(x.process, x.asked, x.endedAt) {
			return x.endedAt // the history lacks its renewals, but its release succeeded
		}
		return cs.standsUntil(x)
	}
	slices.SortFunc(ahead, func(x, y int) int { return cmp.Compare(keptUntil(y), keptUntil(x)) })
	for n, i := range ahead {
		if cs.fill(k, ahead[:n+1]) {
			return min(max(h.asked, keptUntil(i)), h.confirmed)
		}
	}
	return h.asked
}
