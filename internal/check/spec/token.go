package spec

import "slices"

// tokenOrder is the property token. It is violated if the tokens of fresh grants rise in no possible order. If the
// service has kept all leases, only the orders that keep them are possible. Of a read-write lock, only the writers count.
//
//	A acquire 0-1 ok token=7
//	A release 2-3 ok
//	B acquire 5-6 ok token=7
func (l *Lock) tokenOrder() []Violation { return violationIf(!l.tokensRise(), TokenOrder) }

func (l *Lock) tokensRise() bool {
	return l.Permits() > 1 || l.possible(l.Writers(), l.leasesOrder(), func(order []*Grant) bool {
		last := order[len(order)-1]
		notBelow := func(g *Grant) bool { return g.Fences() && g.Token >= last.Token }
		return !last.Fences() || !slices.ContainsFunc(order[:len(order)-1], notBelow)
	})
}

// Fences reports whether a grant has a token of its own.
func (g *Grant) Fences() bool { return g.HasToken && g.Fresh() }

// Writers returns the grants that are not those of readers.
func (l *Lock) Writers() []*Grant {
	return slices.DeleteFunc(slices.Clone(l.Grants), func(g *Grant) bool { return g.Reader })
}

// leasesOrder reports whether the leases tell something about the order of the grants.
func (l *Lock) leasesOrder() bool { return !l.Shared() && l.leased && l.leasesKept() }
