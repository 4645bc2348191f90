package checker

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// This file chooses the locks that porcupine gets besides those with a violation.

// searched lists the properties on which porcupine gives an opinion.
var searched = []string{Mutex, Lease, Token}

// sample says, by property, how many of the suspect locks without a violation are kept for
// porcupine, and how many grants the others have.
type sample struct {
	kept, omitted map[string]int
	limit         int // largest number of locks that porcupine can reach for one property
}

// newSample returns an empty sample.
func (cs *claims) newSample() sample {
	s := sample{kept: map[string]int{}, omitted: map[string]int{}, limit: cs.o.budget()}
	// A nested acquire is no grant. Porcupine's budget for shared locks is only one of time.
	if !cs.reentrant && !cs.shares() && countGrants(cs.h) > s.limit {
		s.limit = sampleOf(s.limit)
	}
	return s
}

// takes reports whether porcupine's budget may reach a lock, and counts the lock. It must get the
// locks in order. Each lock uses up at least one grant of the budget.
func (cs *claims) takes(k *lock, j *judged) (taken bool) {
	grants := make([]int, len(searched))
	for i, name := range searched {
		k, j := k, j
		if name == Token && j.writers != nil {
			k, j = &j.writers.lock, &j.writers.judged
		}
		if q, ok := cs.newQuestion(name, k, j); ok && len(q.grants) > 0 {
			grants[i] = q.total
			taken = taken || cs.sample.kept[name] < cs.sample.limit
		}
	}
	for i, name := range searched {
		if !taken {
			cs.sample.omitted[name] += grants[i]
		} else if grants[i] > 0 {
			cs.sample.kept[name]++
		}
	}
	return taken
}

// forOpinion returns the claims that porcupine checks. These are the kept claims on suspect
// locks, and the first claims on the other locks, about as many as the budget allows.
func (cs *claims) forOpinion(js []judged) (*claims, []judged) {
	if !slices.Contains(cs.suspect, false) {
		return cs, js
	}
	part := *cs.h
	const perGrant = 3 // operations per grant
	if budget := cs.o.budget(); cs.grants > budget {
		part.Ops = part.Ops[:min(len(part.Ops), perGrant*sampleOf(budget))]
	}
	cleared := newClaims(&part, cs.o)
	for i := range part.Ops {
		if op := &part.Ops[i]; op.Kind == history.KindAcquire && op.Outcome == history.Done {
			cleared.suspect[op.Key] = !cs.suspect[op.Key]
		}
	}
	all, some := *cs, []judged(nil)
	all.locks, all.partial = nil, len(part.Ops) < len(cs.h.Ops)
	next := 0 // index in cs.locks
	for b := range cleared.batches() {
		for _, k := range b.locks {
			for ; next < len(js) && cs.locks[next].id < k.id; next++ {
				all.locks, some = append(all.locks, cs.locks[next]), append(some, js[next])
			}
			if all.partial {
				// A hold that is still open at the cut may seem to overlap later ones.
				cut := part.Ops[len(part.Ops)-1].Call
				k.holds = slices.DeleteFunc(k.holds, func(h hold) bool { return h.confirmed > cut })
			}
			all.locks, some = append(all.locks, k), append(some, judged{leasesKept: k.leases})
		}
	}
	all.locks = append(all.locks, cs.locks[next:]...)
	return &all, append(some, js[next:]...)
}
