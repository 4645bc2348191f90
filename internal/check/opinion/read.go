package opinion

import (
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// Part selects events of a history.
type Part struct {
	Until int64                                 // the latest call
	Has   func(client, key int32, t int64) bool // nil selects all
}

// Whole selects all events of a lock.
func Whole(key int32) Part {
	return Part{evidence.Never, func(_, k int32, _ int64) bool { return k == key }}
}

func (p Part) has(client, key int32, t int64) bool {
	return t <= p.Until && (p.Has == nil || p.Has(client, key, t))
}

// Read returns the locks with calls in a part of a history, ordered by key. It leaves out what grants nothing and ends nothing.
func Read(r *evidence.Run, p Part) (locks []*spec.Lock) {
	ops := map[int32][]*history.Op{}
	for i := 0; i < len(r.Ops) && r.Ops[i].Call <= p.Until; i++ {
		op := &r.Ops[i]
		missed := op.Kind == history.KindAcquire && op.Outcome != history.Done
		if evidence.OnLock(op) && !missed && p.has(op.Process, op.Key, op.Call) {
			ops[op.Key] = append(ops[op.Key], op)
		}
	}
	notices := map[int32][]history.Notice{}
	for _, n := range r.Notices {
		if p.has(n.Process, n.Key, n.Time) {
			notices[n.Key] = append(notices[n.Key], n)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(ops)) {
		locks = append(locks, spec.Read(r, key, ops[key], notices[key]))
	}
	return locks
}
