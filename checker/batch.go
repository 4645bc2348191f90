package checker

import (
	"iter"

	"github.com/lockcheck/lockcheck/checker/internal/group"
	"github.com/lockcheck/lockcheck/history"
)

// batchSize is the number of locks whose holds are read together. A history may have a lock for
// each order or user, and the holds and results of a lock take far more memory than its events.
const batchSize = 1024

// batch is some suspect locks with their events.
type batch struct {
	locks                 []lock  // ordered by id
	ops, notices, applied []int32 // positions in the history's slices
	writes                []int32 // positions in Ops of the writes; read finds them
	rank                  []int32 // by key: its place among all suspect locks, or group.None
}

// index returns the index in locks of a key, which must belong to the batch.
func (b *batch) index(key int32) int { return int(uint32(b.rank[key]) % batchSize) }

// batches reads the holds of the locks that the quick check suspects of a violation. It yields these
// locks in groups of batchSize, ordered by key.
func (cs *claims) batches() iter.Seq[*batch] {
	return func(yield func(*batch) bool) {
		h := cs.h
		var keys []int32
		rank := make([]int32, len(h.Keys))
		for key, suspect := range cs.suspect {
			if rank[key] = group.None; suspect {
				rank[key], keys = int32(len(keys)), append(keys, int32(key))
			}
		}
		if len(keys) == 0 {
			return
		}
		ops, grants, leases := cs.survey(rank, len(keys))
		batchOf := func(key int32) int32 {
			if rank[key] == group.None {
				return group.None
			}
			return rank[key] / batchSize
		}
		notices := group.By(len(h.Notices), len(ops), func(i int) int32 { return batchOf(h.Notices[i].Key) })
		applied := group.By(len(h.Applied), len(ops), func(i int) int32 { return batchOf(h.Applied[i].Key) })
		for i := range int32(len(ops)) {
			first := int(i) * batchSize
			b := &batch{locks: make([]lock, min(batchSize, len(keys)-first)), ops: ops[i], notices: notices.Of(i), applied: applied.Of(i), rank: rank}
			for j := range b.locks {
				b.locks[j] = lock{id: keys[first+j], holds: make([]hold, 0, grants[first+j]), leases: leases[first+j]}
			}
			cs.read(b)
			if !yield(b) {
				return
			}
		}
	}
}

// survey finds what all batches share: the faults, the end of the history and the longest lease.
// In the same pass, it finds the positions of the operations of each batch, and by the rank of
// each suspect lock, its number of granted acquires and whether it has leases.
func (cs *claims) survey(rank []int32, suspects int) (ops [][]int32, grants []int32, leases []bool) {
	cs.readOthers()
	cs.end = cs.h.End()
	ops, grants = make([][]int32, (suspects+batchSize-1)/batchSize), make([]int32, suspects)
	leases = make([]bool, suspects)
	for i := range ops {
		ops[i] = make([]int32, 0, len(cs.h.Ops)/len(ops))
	}
	for i := range cs.h.Ops {
		op := &cs.h.Ops[i]
		n := rank[op.Key]
		if n == group.None {
			continue
		}
		ops[n/batchSize] = append(ops[n/batchSize], int32(i))
		if op.Outcome != history.Done || op.Kind != history.KindAcquire && op.Kind != history.KindRenew {
			continue
		}
		if op.Kind == history.KindAcquire {
			grants[n]++
		}
		if lease, _ := cs.termOf(op); lease > 0 {
			cs.longest = max(cs.longest, lease+op.Ret-op.Call)
			leases[n] = true
		}
	}
	if cs.moves {
		// Stories wait for many leases, so the time that a grant took says little about its lease.
		cs.longest = max(cs.requested, cs.stated)
	}
	return ops, grants, leases
}
