package oracle

import (
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// fits reports whether some order of the grants gives none of them as many rivals within their
// leases as the lock has permits. Like possible, it makes each grant as early as it can.
func fits(placed, left []grant, permits int, readers map[int32]bool) bool {
	for i, g := range left {
		instants := []int64{g.from} // from is the instant of a placed grant
		for _, p := range placed {
			instants[0] = max(instants[0], p.from)
			instants = append(instants, min(p.from+p.lease, p.end))
		}
		instants = slices.DeleteFunc(instants, func(x int64) bool { return x < instants[0] })
		slices.Sort(instants)
		n := slices.IndexFunc(instants, func(x int64) bool {
			rivals := map[int32]bool{}
			for _, p := range placed {
				if p.client != g.client && !(readers[p.client] && readers[g.client]) && min(p.from+p.lease, p.end) > x {
					rivals[p.client] = true
				}
			}
			return len(rivals) < permits
		})
		if g.from = instants[n]; g.from <= g.to && fits(append(slices.Clone(placed), g), slices.Delete(slices.Clone(left), i, i+1), permits, readers) {
			return true
		}
	}
	return len(left) == 0
}

// TestOracleShared compares the property lease of semaphores and read-write locks with a search over
// all orders. The checker may miss a violation only if a hold may have been over at its confirmation,
// or if a wait delayed the beginning of a lease.
func TestOracleShared(t *testing.T) {
	n, violations := oracleHistories(t, 30_000), 0
	var alarms, misses mistakes
	for seed := range n {
		events, model, permits := RandomSmall(oracleSource(seed)), "semaphore:2", 2
		if seed%2 == 0 {
			model, permits = "rwlock", 1
		}
		for i := range events {
			if e := &events[i]; e.F == history.Acquire && e.Type == history.Invoke && e.Process != "C" && permits == 1 {
				e.Value = []byte(`"read"`)
			} else if e.F == history.Renew && permits == 1 {
				e.F = history.Check // a renewal from before the record has no mode
			}
		}
		h := Build(events)
		key := slices.Index(h.Keys, "k")
		p := checker.Check(h, checker.Options{Model: model}).Property(checker.Lease)
		if key < 0 || p.Verdict == checker.NotApplicable {
			continue
		}
		readers := map[int32]bool{}
		for i, name := range h.Processes {
			readers[int32(i)] = permits == 1 && name != "C"
		}
		grants := newLock(h, int32(key)).grants
		vague := slices.ContainsFunc(grants, func(g grant) bool {
			return min(g.from+g.lease, g.end) <= g.to || slices.ContainsFunc(grants, func(x grant) bool { return x.from < g.from && g.from < x.to || g.from < x.from && x.from < g.to })
		})
		switch possible := fits(nil, grants, permits, readers); {
		case possible && p.Verdict == checker.Violated, p.Second.Outcome == checker.Disagrees:
			alarms.add(seed, events, says(p), nil)
		case p.Verdict == checker.Violated:
			violations++
		case !possible && !vague && !waits(grants):
			misses.add(seed, events, says(p), nil)
		}
	}
	alarms.report(t, "false alarms", n)
	misses.report(t, "misses", n)
	if n >= 10_000 && violations == 0 {
		t.Error("no history violates the property")
	}
}

// waits reports whether the protection of a grant may have ended during the request for another.
func waits(grants []grant) bool {
	return slices.ContainsFunc(grants, func(g grant) bool {
		return slices.ContainsFunc(grants, func(x grant) bool {
			end := min(x.from+x.lease, x.end)
			return x.client != g.client && g.from < end && end <= g.to
		})
	})
}
