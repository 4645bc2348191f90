package checker

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// ShutdownGrace returns how long a lock may still be refused after a holder that promises to release
// it at shutdown has ended. lease is the requested one.
func ShutdownGrace(lease time.Duration) time.Duration { return lease / 4 }

// keptAtShutdown finds the holds that still kept others out after their client had shut down,
// although it promises to release them. held has the entitlements of the holds.
func (cs *claims) keptAtShutdown(k *lock, held []entitlement) (found []window) {
	grace := int64(ShutdownGrace(time.Duration(cs.requested)))
	for n := range k.holds {
		h := &k.holds[n]
		end := cs.endOfClient(h.process, h.confirmed)
		if h.end != byClose || end.closed == 0 || !cs.can(h.process, canShutDown) {
			continue
		}
		for _, i := range k.misses {
			op := &cs.h.Ops[i]
			asked := min(max(op.Call, cs.h.Terms[op.Term].Until), op.Ret)
			if !cs.refused(op) || asked <= end.closed+grace {
				continue
			}
			taken := func(e entitlement) bool {
				x := &k.holds[e.hold]
				lingers := x.freed == 0 && (x.confirmed > h.asked || cs.shares()) // a service may end a lease late
				return (x.process != h.process || x.asked > end.time) && e.from <= op.Ret && (e.to >= end.closed || lingers)
			}
			rival := func(m int32) bool {
				x := &cs.h.Ops[m]
				return x.Process != op.Process && x.Call <= op.Ret && x.Ret >= asked-grace && x.Outcome == history.Failed
			}
			unanswered := func(m int32) bool { return cs.h.Ops[m].Call >= h.asked && cs.h.Ops[m].Call <= op.Ret }
			upset := func(f fault) bool { return f.during(h.confirmed, op.Ret) }
			if !slices.ContainsFunc(held, taken) && !slices.ContainsFunc(k.misses, rival) && !slices.ContainsFunc(k.pending, unanswered) &&
				!slices.ContainsFunc(cs.upsets, upset) && !cs.recovering(i) {
				found = append(found, window{end.closed, asked, i, n, KeptAtExit})
				break
			}
		}
	}
	return found
}
