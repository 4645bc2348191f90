package verdict

import (
	"errors"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// lostUpdates returns the percentage of acknowledged updates that the final state does not
// contain. An update is a write that follows a read by the same client. The client adds
// something to the value that it read, like an element to a set. So the final state
// contains the last write and all writes that it builds on.
func lostUpdates(h *history.History) (float64, int, error) {
	acknowledged := map[int32]bool{} // acknowledged writes, by index of the invocation
	for _, op := range h.Ops {
		if op.Kind == history.KindWrite && op.Outcome == history.Done {
			acknowledged[op.Index] = true
		}
	}
	type id struct{ key, client int32 }
	type update struct {
		on    int // the write that this one builds on, -1 for none
		acked bool
	}
	var updates []update
	last := map[int32]int{}       // index of the last update, by key
	byValue := map[id]int{}       // index of each update, by key and value; each value is written only once
	read := map[id]int{}          // index of the update whose value a client has read since its last write, or -1 for another value
	for _, a := range h.Applied { // in the order in which the resource applied them
		k := id{a.Key, a.Client}
		switch {
		case a.Kind == history.KindRead:
			read[k] = -1
			if at, ok := byValue[id{a.Key, a.Value}]; ok {
				read[k] = at
			}
		case a.Kind == history.KindWrite && a.Accepted:
			on, ok := read[k]
			if !ok {
				continue // not an update
			}
			delete(read, k)
			last[a.Key] = len(updates)
			byValue[id{a.Key, a.Value}] = len(updates)
			updates = append(updates, update{on, acknowledged[a.Op]})
		}
	}
	kept := make([]bool, len(updates))
	for _, at := range last {
		for ; at >= 0 && !kept[at]; at = updates[at].on {
			kept[at] = true
		}
	}
	acked := 0
	lost := 0
	for i, u := range updates {
		if u.acked {
			acked++
			if !kept[i] {
				lost++
			}
		}
	}
	if acked == 0 {
		return 0, 0, errors.New("no client read a value and then wrote one")
	}
	return 100 * float64(lost) / float64(acked), acked, nil
}

// lostGrants returns the percentage of grants that the service forgot. It only considers a
// grant if another client asked for the lock before the lease ended and before the release.
func lostGrants(h *history.History) (float64, int, error) {
	asked := 0
	lost := 0
	for _, g := range checker.Holds(h, checker.Options{}).Periods {
		if g.Expiry == 0 || g.Resumed {
			continue // the end of the grant is unknown
		}
		others := false
		granted := false
		for _, op := range h.Ops {
			byRival := op.Kind == history.KindAcquire && op.Key == g.Key && op.Process != g.Process
			if byRival && op.Call > g.Confirmed && op.Ret < g.Until {
				others = true
				granted = granted || op.Outcome == history.Done
			}
		}
		if others {
			asked++
		}
		if granted {
			lost++
		}
	}
	if asked == 0 {
		return 0, 0, errors.New("no client asked for a lock that another client held")
	}
	return 100 * float64(lost) / float64(asked), asked, nil
}
