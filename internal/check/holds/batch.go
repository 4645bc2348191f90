package holds

import (
	"iter"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/group"
)

// BatchSize is the number of locks whose holds are read together. A history may have a lock for
// each order or user, and the holds of a lock take far more memory than its events.
const BatchSize = 1024

// Read yields the locks whose keys are wanted, in batches and in the order of their keys.
func Read(r *evidence.Run, wanted func(key int32) bool) iter.Seq[[]*Lock] {
	return func(yield func([]*Lock) bool) {
		s := newSurvey(r, wanted)
		if len(s.keys) == 0 {
			return
		}
		s.readOperations()
		notices := group.By(len(r.Notices), len(s.ops), func(i int) int32 { return s.batchOf(r.Notices[i].Key) })
		applied := group.By(len(r.Applied), len(s.ops), func(i int) int32 { return s.batchOf(r.Applied[i].Key) })
		for n := range int32(len(s.ops)) {
			b := s.newBatch(int(n))
			b.read(s.ops[n], notices.Of(n))
			for _, i := range applied.Of(n) {
				k := b.draftOf(r.Applied[i].Key)
				k.Requests = append(k.Requests, i)
			}
			if !yield(b.finish()) {
				return
			}
		}
	}
}

// survey is what one pass over all operations tells about the wanted locks.
type survey struct {
	*evidence.Run
	keys   []int32   // the wanted ones
	rank   []int32   // by key: its index in keys, or group.None
	ops    [][]int32 // by batch: the positions of its operations
	grants []int32   // by rank: the number of granted acquires
	taken  []int64   // by rank: see evidence.Run.Longest; 0 if no grant has a lease
}

func newSurvey(r *evidence.Run, wanted func(key int32) bool) *survey {
	s := &survey{Run: r, rank: make([]int32, len(r.Keys))}
	for key := range int32(len(r.Keys)) {
		s.rank[key] = group.None
		if wanted(key) {
			s.rank[key] = int32(len(s.keys))
			s.keys = append(s.keys, key)
		}
	}
	return s
}

func (s *survey) batchOf(key int32) int32 {
	if s.rank[key] == group.None {
		return group.None
	}
	return s.rank[key] / BatchSize
}

func (s *survey) readOperations() {
	s.ops = make([][]int32, (len(s.keys)+BatchSize-1)/BatchSize)
	s.grants = make([]int32, len(s.keys))
	s.taken = make([]int64, len(s.keys))
	for i := range s.ops {
		s.ops[i] = make([]int32, 0, len(s.Ops)/len(s.ops))
	}
	for i := range s.Ops {
		op := &s.Ops[i]
		n := s.rank[op.Key]
		if n == group.None {
			continue
		}
		s.ops[n/BatchSize] = append(s.ops[n/BatchSize], int32(i))
		if !evidence.Granted(op) {
			continue
		}
		if op.Kind == history.KindAcquire {
			s.grants[n]++
		}
		if lease, _ := s.Term(op); lease > 0 {
			s.taken[n] = max(s.taken[n], lease+op.Ret-op.Call)
		}
	}
}

// batch is one pass over the events of some locks.
type batch struct {
	*survey
	drafts []draft
	dense  []slot           // by client and lock, if that is not too large
	sparse map[uint64]*slot // otherwise
}

// slotsPerOperation limits the size of a dense table of slots.
const slotsPerOperation = 8

func (s *survey) newBatch(n int) *batch {
	first := n * BatchSize
	b := &batch{survey: s, drafts: make([]draft, min(BatchSize, len(s.keys)-first))}
	for i := range b.drafts {
		rank := first + i
		b.drafts[i] = draft{latest: None, Lock: Lock{
			Run: s.Run, Key: s.keys[rank], Holds: make([]Hold, 0, s.grants[rank]),
			LongestLease: s.Longest(s.taken[rank]), Leases: s.taken[rank] > 0,
		}}
	}
	slots := len(s.Processes) * len(b.drafts)
	if slots > slotsPerOperation*len(s.ops[n]) {
		b.sparse = map[uint64]*slot{}
		return b
	}
	b.dense = make([]slot, slots)
	for i := range b.dense {
		b.dense[i] = emptySlot
	}
	return b
}

func (b *batch) index(key int32) int { return int(uint32(b.rank[key]) % BatchSize) }

func (b *batch) draftOf(key int32) *draft { return &b.drafts[b.index(key)] }

func (b *batch) slotOf(client, key int32) *slot {
	if b.sparse == nil {
		return &b.dense[int(client)*len(b.drafts)+b.index(key)]
	}
	id := uint64(uint32(client))<<32 | uint64(uint32(key))
	s := b.sparse[id]
	if s == nil {
		s = new(emptySlot)
		b.sparse[id] = s
	}
	return s
}

// read applies the table to operations in the order of their calls, and to the notices in between.
// One client runs one operation at a time.
func (b *batch) read(ops, notices []int32) {
	var s step
	readNotices := func(until int64) {
		for ; len(notices) > 0 && b.Notices[notices[0]].Time <= until; notices = notices[1:] {
			n := &b.Notices[notices[0]]
			s = step{slot: b.slotOf(n.Process, n.Key), lock: b.draftOf(n.Key), notice: n}
			s.apply(lost)
		}
	}
	for _, i := range ops {
		op := &b.Ops[i]
		readNotices(op.Call)
		k := b.draftOf(op.Key)
		if op.Kind == history.KindWrite {
			k.Writes = append(k.Writes, i)
			continue
		}
		if op.Outcome == history.Done && (op.Kind == history.KindRenew || op.Kind == history.KindCheck) {
			k.Probes = append(k.Probes, i)
		}
		if b.Watched && evidence.OnLock(op) {
			k.Calls = append(k.Calls, i)
		}
		s = step{slot: b.slotOf(op.Process, op.Key), lock: k, position: i, op: op}
		s.apply(s.event())
	}
	readNotices(never)
}

func (b *batch) finish() []*Lock {
	locks := make([]*Lock, len(b.drafts))
	for i := range b.drafts {
		locks[i] = b.drafts[i].finish()
	}
	return locks
}
