package holds

import (
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// Lock is everything that happened to one lock of a run. Its lists of operations have positions in Ops, ascending.
// Its methods build an index on first use, so they must not be called concurrently.
type Lock struct {
	*evidence.Run
	Key   int32
	Holds []Hold // ordered by Confirmed

	Strays     []Stray
	Ghosts     []Ghost
	Misses     []int32 // acquires that were not granted
	Unanswered []int32 // acquires and renewals of unknown outcome, which may be granted at any time
	Unowned    []int32 // renewals that were confirmed after a release
	Denied     []int32 // failed releases that the convention ignores
	Writes     []int32 // by clients to the resource
	Probes     []int32 // renewals and checks that succeeded
	Calls      []int32 // all acquires, renewals, checks and releases; only in a watched run
	Requests   []int32 // positions in History.Applied

	LongestLease int64 // see evidence.Run.Longest
	Leases       bool  // some grant or renewal has a lease
	Endless      bool  // some hold has no lease

	holdsOf map[int32][]int32 // by client: indexes in Holds
}

// Stray is a release by a client that, as far as it knew, did not hold the lock.
type Stray struct {
	Op       int32
	Pending  bool // an unanswered request may have given the client the lock
	Asked    bool // the record shows that the client had asked for the lock
	Released bool // an earlier release by the client was answered ok
}

// Ghost is an acquire that was granted without its client's knowledge, and the later release that proves it.
type Ghost struct{ Acquire, Release int32 }

// Op returns the operation at a position.
func (k *Lock) Op(position int32) *history.Op { return &k.Ops[position] }

// First returns the first grant of the section to which a hold belongs.
func (k *Lock) First(h *Hold) *history.Op { return &k.Ops[h.Section()] }

// Limit returns how long the lock may be refused while it is free, or Never.
func (k *Lock) Limit() int64 { return k.BoundFor(k.LongestLease) }

// Unlimited reports whether the service may keep a grant for ever. The default bound
// follows from the leases of other grants, so it does not limit a grant without a lease. If
// lockcheck asked for a lease, each grant has one, even if its answer does not state it.
func (k *Lock) Unlimited() bool { return k.Endless && k.Bound == 0 && k.Requested == 0 }

// ConfirmedBefore returns the number of holds that were confirmed before t.
func (k *Lock) ConfirmedBefore(t int64) int {
	return sort.Search(len(k.Holds), func(i int) bool { return k.Holds[i].Confirmed >= t })
}

// HoldsOf returns the indexes of the holds of a client, ascending.
func (k *Lock) HoldsOf(client int32) []int32 {
	if k.holdsOf == nil {
		k.holdsOf = map[int32][]int32{}
		for i := range k.Holds {
			owner := k.Holds[i].Client
			k.holdsOf[owner] = append(k.holdsOf[owner], int32(i))
		}
	}
	return k.holdsOf[client]
}

// LastBefore returns the index of the last hold of a client that was confirmed by t, or None.
func (k *Lock) LastBefore(client int32, t int64) int {
	own := k.HoldsOf(client)
	n := sort.Search(len(own), func(i int) bool { return k.Holds[own[i]].Confirmed > t })
	if n == 0 {
		return None
	}
	return int(own[n-1])
}

// ReleasedBetween reports whether the client of a hold invoked a release of its lock after the
// grant, and between from and to.
func (k *Lock) ReleasedBetween(h *Hold, from, to int64) bool {
	for i := int(h.Answer); i < len(k.Ops) && k.Ops[i].Call < to; i++ {
		op := &k.Ops[i]
		own := op.Process == h.Client && op.Key == k.Key
		if own && op.Kind == history.KindRelease && op.Call >= from {
			return true
		}
	}
	return false
}

// ReleasedWith reports whether a hold has a release with an outcome.
func (k *Lock) ReleasedWith(h *Hold, outcome history.Outcome) bool {
	return h.Release != None && k.Ops[h.Release].Outcome == outcome
}

// OverlapEnd returns when the later of two overlapping beliefs stopped overlapping the earlier one.
func (k *Lock) OverlapEnd(earlier, later *Hold) int64 {
	return min(earlier.Believed, later.Believed, max(k.End(), later.Confirmed))
}

// Fill reports whether some holds belong to at least as many clients as the lock has permits.
func (k *Lock) Fill(holds []int) bool {
	return len(holds) >= k.Permits() && (k.Permits() == 1 || len(k.OneEach(holds)) >= k.Permits())
}

// OneEach returns the first of the holds of each client.
func (k *Lock) OneEach(holds []int) (first []int) {
	for _, n := range holds {
		sameClient := func(other int) bool { return k.Holds[other].Client == k.Holds[n].Client }
		if !slices.ContainsFunc(first, sameClient) {
			first = append(first, n)
		}
	}
	return first
}
