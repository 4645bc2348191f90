package tour

import (
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// returnWrites corrects the recording of parallel tests. A slow request lets the next one in, and its writes are then
// recorded with that one. A write goes back to a pending request that lacks it, if its route makes that write at other times.
// No request gives up all its writes, because a route without writes is not tested.
func returnWrites(exchanges []*Exchange) {
	usual := map[string]map[string]bool{} // the effects of each route
	for _, e := range exchanges {
		effects := effectsOf(e.Calls)
		maps.Copy(effects, usual[e.Route])
		usual[e.Route] = effects
	}
	for _, e := range exchanges {
		for _, slow := range e.Pending {
			made := effectsOf(slow.Calls)
			isStray := func(c *servicelog.Call) bool { return hasEffect(c) && usual[slow.Route][c.Command] && !made[c.Command] }
			if own := slices.DeleteFunc(slices.Clone(e.Calls), isStray); slices.ContainsFunc(own, hasEffect) {
				slow.Calls, e.Calls = append(slow.Calls, e.Calls.Where(isStray)...), own
			}
		}
	}
}
