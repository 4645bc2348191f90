package spec

import "slices"

// brokenLeases is the property lease. It is violated if the service cannot have made the grants in any order
// without putting one inside the leases of others.
//
//	A acquire 0-1 ok lease=10
//	B acquire 4-5 ok lease=10
func (l *Lock) brokenLeases() []Violation { return violationIf(!l.leasesKept(), BrokenLease) }

func (l *Lock) leasesKept() bool {
	return l.possible(l.Grants, true, func([]*Grant) bool { return true })
}

// PromisedUntil returns until when the service must keep others out, if it has made a grant at the instant x.
// Where several clients may hold the lock, a lease counts from its request.
func (l *Lock) PromisedUntil(g *Grant, x int64) int64 {
	if l.Shared() {
		x = g.Call
	}
	return min(g.Ended, x+g.Lease)
}

// possible reports whether the service can have made some grants in an order that accept allows. It calls accept
// with each beginning of an order. If leases is set, each grant must wait until the earlier ones leave room.
//
// For each order, it makes every grant at the earliest possible instant. That is enough: a later instant would
// only extend the promise, and leave less room for later grants.
func (l *Lock) possible(grants []*Grant, leases bool, accept func(order []*Grant) bool) bool {
	until := map[*Grant]int64{} // of the promises in the order
	var search func(order, left []*Grant, now int64) bool
	search = func(order, left []*Grant, now int64) bool {
		for i, g := range left {
			x := max(now, g.Call)
			if leases || g.waits {
				x = l.firstRoom(g, order, until, x)
			}
			tooLate := slices.ContainsFunc(left, func(other *Grant) bool { return other.Ret < x })
			until[g] = l.PromisedUntil(g, x)
			longer := append(order, g)
			if !tooLate && accept(longer) && search(longer, slices.Delete(slices.Clone(left), i, i+1), x) {
				return true
			}
		}
		return len(left) == 0
	}
	return search(nil, grants, 0)
}

// firstRoom returns the first instant from x on at which the earlier grants leave room for g.
func (l *Lock) firstRoom(g *Grant, earlier []*Grant, until map[*Grant]int64, x int64) int64 {
	for l.Full(g, earlier, func(other *Grant) bool { return until[other] > x }) {
		next := int64(never)
		for _, other := range earlier {
			if until[other] > x {
				next = min(next, until[other])
			}
		}
		x = next
	}
	return x
}

// heldUntil returns a time until which a grant certainly stood, if the service keeps its promises.
func (l *Lock) heldUntil(g *Grant) int64 {
	x := l.grantedFrom(g)
	return max(x, l.PromisedUntil(g, x))
}

// grantedFrom returns the earliest instant of a grant, if the service keeps its promises. The grant had to wait
// for each one that was confirmed before its own promise could end. A renewal that came in time did not wait.
func (l *Lock) grantedFrom(g *Grant) int64 {
	if x, known := l.instants[g]; known {
		return x
	}
	x := g.Call
	for again := !l.Shared() && g.origin == g; again; {
		again = false
		for _, other := range l.Grants {
			cameFirst := other.Excludes(g) && other.Ret < min(g.Ret, max(x, l.PromisedUntil(g, x)))
			if cameFirst && other.Lease > 0 && x < min(l.heldUntil(other), g.Ret) {
				x = min(l.heldUntil(other), g.Ret)
				again = true
			}
		}
	}
	l.instants[g] = x
	return x
}
