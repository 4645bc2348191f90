package find

import (
	"math"
	"slices"

	"github.com/lockcheck/lockcheck/internal/check/holds"
)

// maxSearchedHolds is the largest number of holds for which every order is tried. The rules for tokens and releases
// otherwise compare pairs of holds, so they miss contradictions among three or more.
const maxSearchedHolds = 6

// event is a grant, or the release under test.
type event struct {
	holds.Hold
	assumed bool // the client never heard of this grant, so it cannot have broken a lease
	release bool // its client must be the one that was granted the lock last
	predate bool // for the release: its client may have held the lock since before the record
}

// grants returns the holds as events.
func (s *search) grants() []event {
	all := make([]event, len(s.Holds))
	for i := range s.Holds {
		all[i].Hold = s.Holds[i]
	}
	return all
}

// orders are the orders of events that meet some conditions.
type orders struct {
	leases bool // no grant breaks a lease
	tokens bool // the tokens rise
}

// prefix is the state after the first events of an order.
type prefix struct {
	ends   holds.Latest
	now    int64
	token  int64
	holder int32
}

// exist reports whether a service can have produced all events in such an order. It tries only the earliest
// schedule of each order.
func (o orders) exist(events []event) bool {
	return o.complete(prefix{holds.NoLatest, -1, math.MinInt64, none}, events)
}

func (o orders) complete(p prefix, left []event) bool {
	for i := range left {
		if next, ok := o.add(p, &left[i]); ok && o.complete(next, slices.Delete(slices.Clone(left), i, i+1)) {
			return true
		}
	}
	return len(left) == 0
}

// add returns the state after one more event, and whether that event can come next.
func (o orders) add(p prefix, e *event) (prefix, bool) {
	p.now = max(p.now, e.Asked)
	if end, _ := p.ends.OfOthers(e.Client); o.leases || e.assumed || e.release {
		p.now = max(p.now, end)
	}
	inTime := p.now <= e.Confirmed
	if e.release {
		isHolder := p.holder == e.Client || p.holder == none && e.predate
		return p, inTime && isHolder
	}
	if o.tokens && fences(&e.Hold) {
		inTime = inTime && e.Token > p.token
		p.token = e.Token
	}
	p.holder = e.Client
	if e.Lease > 0 {
		p.ends = p.ends.With(e.ProtectedUntil(p.now), e.Client, 0)
	}
	return p, inTime
}
