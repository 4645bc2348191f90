package holds

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// This file completes the holds of a lock after its last event has been read.

// finish returns the lock of a draft.
func (k *draft) finish() *Lock {
	k.endWithProcesses()
	if k.Drift > 0 {
		k.allowDrift()
	}
	if k.resumes && !k.Shared() {
		k.join()
	}
	sortHolds(k.Holds)
	return &k.Lock
}

// endWithProcesses ends each belief when its client's process ended. The lease of a dead client
// remains valid. A client that shuts down in the middle of a run may release its locks.
func (k *draft) endWithProcesses() {
	for i := range k.Holds {
		h := &k.Holds[i]
		if len(k.ExitsOf(h.Client)) == 0 {
			continue
		}
		first := k.First(h)
		exit := k.ExitOfGrant(h.Client, first.Call, first.Ret)
		switch {
		case k.ShutsDown(exit):
			h.close(exit.Time, exit.Event, ByShutdown)
		case exit.Time < h.Believed:
			h.Believed = exit.Time
			h.Early = ByDeath
		}
		// A service may give each nested grant its own lease, which ends with the nested release. So a dead
		// client that renewed in the background keeps only the lease of its outer grant.
		keptNested := h.Inner && k.Keeps(h.Client)
		if outer, _ := k.Term(first); keptNested && !exit.Asked && outer > 0 {
			h.Ended = min(h.Ended, max(exit.Time, first.Call+outer))
		}
	}
}

// allowDrift ends a belief with its shortened lease, if the client gave the lock up within the lease that it was
// promised. That client did nothing wrong, even if the service's clock was ahead.
func (k *draft) allowDrift() {
	for i := range k.Holds {
		h := &k.Holds[i]
		statedEnd := max(h.Renewed, h.Asked) + k.WithDrift(h.Lease)
		if h.Lease > 0 && min(h.Believed, k.End()) <= statedEnd {
			h.Believed = min(h.Believed, max(h.Confirmed, h.Expiry(h.Asked)))
		}
	}
}

// join merges a hold with the one that continues it, if no other client can have been granted the lock
// in between. It then does not matter whether the lease had ended before the renewal.
func (k *draft) join() {
	unaware := k.earliestUnaware()
	into := make([]int32, len(k.Holds)) // the new index of each hold
	earlier := bounds{NoLatest, NoLatest, NoLatest}
	joined := k.Holds[:0]
	for i, h := range k.Holds {
		into[i] = int32(len(joined))
		if h.previous != None {
			h.previous = into[h.previous]
			last := &joined[h.previous]
			negated, _ := unaware.OfOthers(h.Client)
			nobodyBetween := earlier.precede(last) && -negated >= h.Confirmed && k.aloneWithin(i)
			if nobodyBetween && last.continuesWith(&h) {
				into[i] = h.previous
				last.absorb(&h)
			}
		}
		if int(into[i]) == len(joined) {
			joined = append(joined, h)
		}
		earlier.add(&joined[into[i]], k.overAt(&joined[into[i]]))
	}
	k.Holds = joined
}

// bounds has the latest times of some holds.
type bounds struct{ confirmed, promised, over Latest }

func (b *bounds) add(h *Hold, over int64) {
	b.confirmed = b.confirmed.With(h.Confirmed, h.Client, None)
	b.promised = b.promised.With(h.PromisedUntil(h.Asked), h.Client, None)
	b.over = b.over.With(over, h.Client, None)
}

// precede reports whether the holds of all other clients certainly came before h, and left room for it.
func (b *bounds) precede(h *Hold) bool {
	confirmed, _ := b.confirmed.OfOthers(h.Client)
	promised, _ := b.promised.OfOthers(h.Client)
	over, _ := b.over.OfOthers(h.Client)
	return confirmed < h.Asked && promised <= h.Confirmed && over < h.maybeFreeFrom()
}

// overAt returns the last known time of the release of a hold, or else the end of its promise.
func (k *draft) overAt(h *Hold) int64 {
	switch {
	case h.Release == None:
		return h.PromisedUntil(h.Asked)
	case k.ReleasedWith(h, history.Unknown):
		return k.Ops[h.Release].Call
	}
	return k.Ops[h.Release].Ret
}

// earliestUnaware returns the negated times of the first calls with which clients may have got the lock without
// knowing it. An unanswered request may have been granted, and a stray release may point to such a grant.
func (k *draft) earliestUnaware() Latest {
	calls := NoLatest
	calls.first = -never
	calls.second = -never
	for _, n := range k.Unanswered {
		calls = calls.With(-k.Ops[n].Call, k.Ops[n].Process, n)
	}
	for _, s := range k.Strays {
		calls = calls.With(-k.Ops[s.Op].Call, k.Ops[s.Op].Process, s.Op)
	}
	return calls
}

// aloneWithin reports whether no other client asked for a hold between the request of hold i and its confirmation.
func (k *draft) aloneWithin(i int) bool {
	h := &k.Holds[i]
	for j := i + 1; j < len(k.Holds) && k.Holds[j].Asked < h.Confirmed; j++ {
		if k.Holds[j].Client != h.Client {
			return false
		}
	}
	return true
}

// maybeFreeFrom returns the time from which the service may have freed the lock.
func (h *Hold) maybeFreeFrom() int64 {
	if h.Lease == 0 {
		return h.Asked
	}
	return h.Expiry(h.Asked)
}

// continuesWith reports whether the belief and the lease of a hold may have gone on without a gap in the next one.
func (h *Hold) continuesWith(next *Hold) bool {
	believedOn := h.End == ByRenewal && h.Believed == next.Confirmed
	maybeInTime := h.Lease == 0 || next.Asked <= h.Seen+h.Lease
	sameToken := h.HasToken == next.HasToken && h.Token == next.Token
	if !sameToken || h.Unsure > 0 { // an unanswered request casts doubt on this hold alone
		return false
	}
	noShorter := h.Lease == 0 || next.Asked+next.Lease >= h.Seen+h.Lease
	return believedOn && maybeInTime && noShorter
}

// absorb makes the next hold a renewal of h.
func (h *Hold) absorb(next *Hold) {
	h.Renewed = max(next.Asked, next.Renewed)
	h.Seen = next.Seen
	h.Lease = next.Lease
	h.Ended = next.Ended
	h.Believed = next.Believed
	h.Early = next.Early
	h.End = next.End
	h.Event = next.Event
	h.Release = next.Release
	h.Freed = next.Freed
	h.Pending = next.Pending
	h.Unsure = next.Unsure
	h.Continued = next.Continued
}

// place is where a hold is, and where it belongs.
type place struct {
	confirmed int64
	from      int32
}

// sortHolds orders holds by confirmation. Holds are large, so it sorts their places, and moves each hold once.
func sortHolds(all []Hold) {
	places := make([]place, len(all))
	for i := range all {
		places[i] = place{all[i].Confirmed, int32(i)}
	}
	sortPlaces(places)
	for i := range places {
		if places[i].from == int32(i) {
			continue
		}
		// Follow the cycle of moves that begins here.
		first := all[i]
		for j := i; ; {
			from := int(places[j].from)
			places[j].from = int32(j)
			if from == i {
				all[j] = first
				break
			}
			all[j] = all[from]
			j = from
		}
	}
}

// sortPlaces sorts by insertion, because the order of requests is almost that of confirmations. If that needs too
// many steps, a general sort takes over.
func sortPlaces(places []place) {
	steps := 64 * (len(places) + 1)
	for i := 1; i < len(places) && steps >= 0; i++ {
		p := places[i]
		j := i
		for ; j > 0 && places[j-1].confirmed > p.confirmed; j-- {
			places[j] = places[j-1]
		}
		places[j] = p
		steps -= i - j
	}
	if steps < 0 {
		slices.SortFunc(places, func(x, y place) int {
			return cmp.Or(cmp.Compare(x.confirmed, y.confirmed), cmp.Compare(x.from, y.from))
		})
	}
}
