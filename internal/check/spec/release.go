package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// foreignReleases is the property release, for a lock with one holder. Many libraries report success for every release, so
// a wrong answer alone is only a note. The property is violated if another client also lost the lock to such a release.
//
//	A acquire 0-1 ok lease=30
//	B release 4-5 ok
//	C acquire 8-9 ok lease=30
func (l *Lock) foreignReleases() []Violation {
	wrong := l.WrongReleases()
	harmed := slices.ContainsFunc(wrong, l.robs) || len(wrong) > 0 && slices.ContainsFunc(l.Calls, l.opensDoor)
	return violationIf(harmed, ForeignRelease)
}

// WrongReleases returns the releases that succeeded although their client cannot have held the lock.
func (l *Lock) WrongReleases() []*history.Op {
	return slices.DeleteFunc(slices.Clone(l.Calls), func(op *history.Op) bool {
		succeeded := op.Kind == history.KindRelease && op.Outcome == history.Done
		return !succeeded || l.Shared() || l.mayRelease(op)
	})
}

// mayRelease reports whether the client of a release may have held the lock. That may be by a grant that the client
// never heard of, or by one from before the record.
func (l *Lock) mayRelease(release *history.Op) bool {
	own := l.releases[release]
	stray := slices.Contains(l.strays, release)
	last := l.lastGrant(release.Process, release.Call)
	switch {
	case own == nil && !stray: // it belongs to a nested acquire, or anybody may release
		return true
	case own != nil && own.Lease == 0: // nothing shows that the grant had ended
		return true
	case last == nil || l.leasesOrder():
		return l.mayBeLast(release)
	case stray && l.insideLease(release):
		return false
	}
	released, unknown := l.before(release)
	return unknown || released < last.Call && !l.overtaken(last, release.Call)
}

// insideLease reports whether the last grant before a release is another client's, and its lease outlasts the release.
func (l *Lock) insideLease(release *history.Op) bool {
	holder := l.holderAt(release.Call)
	return slices.ContainsFunc(l.Grants, func(g *Grant) bool {
		outlasts := g.Lease > 0 && release.Ret < l.PromisedUntil(g, g.Call)
		return g.origin == holder && g.Process != release.Process && outlasts
	})
}

// holderAt returns the grant that was confirmed last before t, apart from renewals that came in time. It may be nil.
func (l *Lock) holderAt(t int64) (last *Grant) {
	for _, g := range l.Grants {
		later := last == nil || g.Ret > last.Ret
		if g.origin == g && g.Ret < t && later {
			last = g
		}
	}
	return last
}

// overtaken reports whether the lease of a grant was certainly over at t, and another client had got the lock since the grant.
func (l *Lock) overtaken(g *Grant, t int64) bool {
	over := g.Lease > 0 && g.seen+g.Lease <= t
	return over && slices.ContainsFunc(l.Grants, func(next *Grant) bool {
		return next.Process != g.Process && g.seen < next.Call && next.Ret < t
	})
}

// mayBeLast reports whether, in some order of the grants, the last one before a release is of the same client, and
// no earlier release has ended that grant.
func (l *Lock) mayBeLast(release *history.Op) bool {
	released, unknown := l.before(release)
	step := &Grant{Op: release, waits: true}
	holds := func(order []*Grant) bool {
		n := len(order) - 1
		switch {
		case order[n] != step:
			return true
		case n == 0:
			return released < 0
		}
		return order[n-1].Process == release.Process && order[n-1].Call > released
	}
	steps := append(slices.Clone(l.Grants), step)
	// A request without an answer may have been granted at any time since the last release.
	unheard := &Grant{Op: &history.Op{Process: release.Process, Call: released + 1, Ret: release.Ret}, waits: true}
	kept := l.leasesKept()
	return l.possible(steps, kept, holds) || unknown && l.possible(append(steps, unheard), kept, holds)
}

// before returns when a client last called a release that succeeded, or -1. It also returns whether the client may
// have had a grant without knowing it. A client without an earlier acquire may have asked before the record.
func (l *Lock) before(release *history.Op) (released int64, unknown bool) {
	released = -1
	asked := false
	for _, op := range l.Calls {
		last := l.releases[op] != nil || slices.Contains(l.strays, op) // false for the release of a nested acquire
		switch {
		case op.Process != release.Process || op.Call >= release.Call:
		case last && op.Outcome == history.Done:
			released = op.Call
			asked = true
		case evidence.Asks(op):
			asked = asked || op.Kind == history.KindAcquire
			unknown = unknown || op.Outcome == history.Unknown || l.miscounts[op]
		}
	}
	return released, unknown || !asked
}

// robs reports whether the service told the holder after another client's release that its lock was gone, although
// its lease was valid. A disturbed holder is no witness, because its library may have sent its own release twice.
func (l *Lock) robs(release *history.Op) bool {
	return slices.ContainsFunc(l.Calls, func(op *history.Op) bool {
		g := l.lastGrant(op.Process, op.Call)
		if g == nil || g.Process == release.Process || g.origin.Call >= release.Ret {
			return false
		}
		holds := g.origin == l.holderAt(release.Call) || g.origin.Ret > release.Call
		byThisAnswer := g.told == l.ToldAt(op) || g.told == op.Ret
		told := op.Kind != history.KindCheck && l.Refused(op) && byThisAnswer
		early := release.Call < g.told && g.told < l.grantedFrom(g)+g.Lease
		witness := holds && !l.Exposed(g.Process, g.origin.Ret, g.told)
		return witness && told && early
	})
}

// opensDoor reports whether a release by a client without the lock may have let a rival in beside the holder.
func (l *Lock) opensDoor(release *history.Op) bool {
	stray := slices.Contains(l.strays, release) || l.releases[release] != nil && !l.mayRelease(release)
	if !stray || release.Outcome == history.Failed {
		return false
	}
	own := l.lastGrant(release.Process, release.Call)
	return slices.ContainsFunc(l.Grants, func(holder *Grant) bool {
		confirmed := holder.origin.Ret
		late := own != nil && own.Lease > 0 && own.Call+own.Lease <= confirmed
		hits := release.Call >= confirmed || late && release.Ret > confirmed
		return holder.Process != release.Process && hits && slices.ContainsFunc(l.Grants, func(rival *Grant) bool {
			return release.Call < rival.Ret && l.intrudes(rival, holder) && !l.unnests(holder, release.Ret, rival.Ret)
		})
	})
}

// unnests reports whether a holder with nested acquires called a release between two times. That release may have
// freed its lock too early, and is the nearer cause.
func (l *Lock) unnests(holder *Grant, from, to int64) bool {
	return holder.section.inner && slices.ContainsFunc(l.Calls, func(op *history.Op) bool {
		own := op.Process == holder.Process && op.Kind == history.KindRelease
		return own && max(from, holder.origin.Call) <= op.Call && op.Call < to
	})
}

// intrudes reports whether a rival got the lock during the holder's lease or, on a lock without leases, during the
// belief of a holder that no fault has disturbed.
func (l *Lock) intrudes(rival, holder *Grant) bool {
	if !rival.Excludes(holder) || rival.Ret < holder.origin.Ret || rival.origin != rival {
		return false
	}
	if l.leased {
		certainlyLater := rival.Call >= holder.origin.Ret || l.heldUntil(rival) > holder.origin.Ret
		return certainlyLater && l.heldUntil(holder) > rival.Ret && holder.Lease > 0
	}
	return rival.Ret < min(holder.Believed, rival.Believed) && !l.Exposed(holder.Process, holder.origin.Ret, rival.Ret)
}
