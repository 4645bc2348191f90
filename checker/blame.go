package checker

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file says why two clients held a lock at once, and who broke a promise.

// blamed returns the outcome of the earlier hold that a report shows. An excused client often goes on believing for long,
// and must not hide the overlaps of others.
func (c crowd) blamed() excuse.Outcome {
	if c.Shared() { // the client whose lease ended first is the most likely one to have lost the lock
		return slices.MinFunc(c.others, func(x, y excuse.Outcome) int {
			return cmp.Compare(find.StandsUntil(c.Lock, &c.Holds[x.Hold]), find.StandsUntil(c.Lock, &c.Holds[y.Hold]))
		})
	}
	if aware := c.unexcused().others; len(aware) > 0 {
		return aware[len(aware)-1]
	}
	return slices.MaxFunc(c.others, func(x, y excuse.Outcome) int { return cmp.Compare(c.Holds[x.Hold].Believed, c.Holds[y.Hold].Believed) })
}

// blame returns the blame for a crowd of beliefs.
func (c crowd) blame() blame {
	o := c.blamed()
	if c.Shared() {
		return c.blameShared(o)
	}
	a := &c.Holds[o.Hold]
	b := &c.Holds[c.rival]
	rivalMayBeOver := c.HeldUntil(c.Lock, c.rival) <= a.Confirmed
	switch {
	case c.intrudes():
		return blame{ForeignRelease, Service}
	case c.freedByInnerRelease(o.Hold):
		return blame{InnerRelease, Service}
	case a.Lease == 0 && b.Lease > 0 && rivalMayBeOver:
		return c.blameSession(o, blame{LeaseOver, ""})
	case a.Lease == 0:
		return c.blameSession(o, blame{TwoHolders, ""})
	case c.breaksLease():
		return blame{c.brokenLeaseCause(o.Hold, c.rival), Service}
	case c.HeldUntil(c.Lock, o.Hold) > b.Confirmed: // the grant that was confirmed last was made first
		return blame{LateAnswer, c.owner(c.rival)}
	case a.Confirmed >= b.Asked && rivalMayBeOver:
		return blame{LeaseOver, ""}
	}
	return c.blameHolder(o)
}

// freedByInnerRelease reports whether nothing but the release of a nested acquire can have ended an earlier hold.
func (c crowd) freedByInnerRelease(hold int) bool {
	h := &c.Holds[hold]
	lastsByItself := h.Lease == 0 || c.Keeps(h.Client)
	return lastsByItself && !c.Exposed(h.Client, h.Asked, c.time()) && c.releasedInner(hold, c.rival)
}

func (c crowd) blameShared(o excuse.Outcome) blame {
	a := &c.Holds[o.Hold]
	lateAnswer := blame{LateAnswer, c.owner(c.rival)}
	switch {
	case c.breaksLease():
		return c.blameService()
	case a.Lease == 0:
		return c.blameSession(o, c.blameService())
	case find.StandsUntil(c.Lock, a) > c.time():
		return lateAnswer
	}
	// A history has no renewals in the background, so the lease of such a holder only seems to have ended.
	outlived := c.blameHolder(o)
	if outlived.cause == NotRenewed && c.cameLate() {
		return lateAnswer
	}
	return outlived
}

// blameService returns the blame for a grant of a lock with several holders that had no room.
func (k *lock) blameService() blame {
	if k.Permits() > 1 {
		return blame{TooMany, Service}
	}
	return blame{WriterShared, Service}
}

// cameLate reports whether a fault may have held back the answer to the grant until its lease had ended, and whether
// that explains the crowd: the others left room when the client asked.
func (c crowd) cameLate() bool {
	b := &c.Holds[c.rival]
	before := slices.DeleteFunc(c.earlier(), func(n int) bool { return c.Holds[n].Confirmed > b.Asked })
	over := b.Lease > 0 && find.StandsUntil(c.Lock, b) <= b.Confirmed
	return over && c.Exposed(b.Client, b.Asked, b.Confirmed) && !c.Fill(before)
}

// blameHolder says why a client still relied on a lease that had ended. Only a watched run shows the exact cause.
func (c crowd) blameHolder(o excuse.Outcome) blame {
	a := &c.Holds[o.Hold]
	b := blame{OutlivedLease, c.owner(o.Hold)}
	switch {
	case !c.Watched:
	case c.Keeps(a.Client) && !excuse.Hindered(c.Lock, a, c.time()):
		b.cause = NotRenewed
	case c.HasDeadline(c.Op(a.Answer)):
		b.cause = LateDeadline
	case o.Rule == spec.HeldWhileCut:
		b.cause = HeldWhileCut
	case o.Rule == spec.UsedUp:
		b.cause = UsedUp
	}
	return b
}

// blameSession returns the blame for an overlap with a hold that has no lease. That is otherwise if no fault explains it.
func (c crowd) blameSession(o excuse.Outcome, otherwise blame) blame {
	a := &c.Holds[o.Hold]
	switch {
	case o.Rule == spec.HeldWhileCut:
		return blame{HeldWhileCut, c.owner(o.Hold)}
	case c.Exposed(a.Client, a.Confirmed, c.time()):
		return blame{LostSession, ""}
	}
	return otherwise
}

// brokenLeaseCause says how a rival came to be granted the lock during the lease of a hold.
func (k *lock) brokenLeaseCause(hold, rival int) string {
	switch {
	case k.Watched && k.Op(k.Holds[rival].Answer).Kind == history.KindRenew:
		return LostRenewed
	case k.releasedInner(hold, rival):
		return InnerRelease
	}
	return GrantedTwice
}

// releasedInner reports whether the client of a hold had released a nested acquire before a rival got the lock.
func (k *lock) releasedInner(hold, rival int) bool {
	h := &k.Holds[hold]
	return h.Inner && k.ReleasedBetween(h, h.Asked, k.Holds[rival].Confirmed)
}
