package checker

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// minAttempts is how often a client must have asked in vain before errors prove anything. A pool
// may have a few broken connections, each of which fails once.
const minAttempts = 3

// attempts is a series of acquires by one client, none of which was granted.
type attempts struct {
	from, to int64 // the first call, and the latest time at which the client certainly still asked
	count    int
	failing  bool // the last one ended in an error
	reported bool
}

// starved finds the clients that kept asking for a lock in vain for longer than bound, while nobody
// can have held it by a known grant and all faults had had time to pass. held has the entitlements
// of the holds.
//
// Requests without an answer explain nothing here. One of them can keep the lock for a lease, which
// is less than the bound, and a series of them is the violation.
func (cs *claims) starved(k *lock, held []entitlement, bound int64) (found []window) {
	ops := cs.h.Ops
	// Outside stories of moves, refusals alone are judged only by their own rule.
	if len(k.misses) < minAttempts || !cs.moves && !slices.ContainsFunc(k.misses, func(i int32) bool { return !cs.refused(&ops[i]) }) {
		return nil
	}
	busy := slices.Clone(held)
	for _, f := range cs.upsets {
		busy = append(busy, entitlement{f.from, f.recovered(), -1})
	}
	slices.SortFunc(busy, func(x, y entitlement) int { return cmp.Compare(x.from, y.from) })
	// Misses come in the order of their calls, so a long wait may have passed later entitlements
	// already. That only makes the lock seem taken for longer.
	free, last, lastEnd := cs.h.Begin()+cs.longest, -1, int64(0)
	maxPause := max(bound/2, bound-cs.o.grace()/2)
	series := map[int32]attempts{} // by process
	for _, i := range k.misses {
		op := &ops[i]
		if op.RetIndex < 0 {
			continue // the record ends before the answer
		}
		asked, answered, failing := op.Call, op.Call, !cs.refused(op)
		if op.Outcome == history.Failed {
			asked, answered = cs.earliestRefusal(op), op.Ret
		}
		for ; len(busy) > 0 && busy[0].from <= answered; busy = busy[1:] {
			free = max(free, busy[0].to)
			if busy[0].hold >= 0 && busy[0].to > lastEnd {
				last, lastEnd = busy[0].hold, busy[0].to
			}
		}
		s := series[op.Process]
		if s.to <= free {
			s.count, s.reported = min(s.count, 1), false
		}
		// The history does not say how long an error took, so two in a row count as one effort.
		paused := op.Call-s.to > maxPause && !(s.failing && failing && s.to > free)
		if s.count == 0 || paused || cs.endOfClient(op.Process, s.from).time < op.Call {
			s = attempts{from: op.Call}
		}
		from := max(s.from, free)
		switch {
		case s.count+1 < minAttempts, asked-from <= bound, s.reported:
		case failing && s.failing:
			found, s.reported = append(found, window{from, asked, i, last, EndlessErrors}), true
		case cs.moves:
			found, s.reported = append(found, window{from, asked, i, last, cs.refusalCause(k, asked)}), true
		}
		s.to, s.count, s.failing = answered, s.count+1, failing
		series[op.Process] = s
	}
	return found
}
