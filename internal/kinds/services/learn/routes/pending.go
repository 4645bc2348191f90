package routes

import (
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// returnStrayWrites corrects the recording of parallel tests. When a request is slow, the recorder lets the next request
// in, and records the remaining writes of the slow request with the wrong one.
//
// For example, a slow sign-up inserts its token during a deposit. The insert goes back to the sign-up, because that
// request was still pending, it lacks the insert, and other sign-ups have the insert.
func returnStrayWrites(requests []*Request) {
	routeEffects := map[string]map[string]bool{}
	for _, r := range requests {
		effects := effectsOf(r.Calls)
		maps.Copy(effects, routeEffects[r.Route])
		routeEffects[r.Route] = effects
	}
	for _, r := range requests {
		for _, index := range r.Pending {
			slow := requests[index]
			moveWrites(r, slow, routeEffects[slow.Route])
		}
	}
}

// moveWrites moves a write from next to slow if its command is in expected, and slow has not sent that command.
// Nothing moves if next would lose all its writes, because a route without writes is not tested.
func moveWrites(next, slow *Request, expected map[string]bool) {
	sent := effectsOf(slow.Calls)
	isStray := func(c *servicelog.Call) bool { return hasEffect(c) && expected[c.Command] && !sent[c.Command] }
	kept := slices.DeleteFunc(slices.Clone(next.Calls), isStray)
	if !slices.ContainsFunc(kept, hasEffect) {
		return
	}
	slow.Calls = append(slow.Calls, next.Calls.Where(isStray)...)
	next.Calls = kept
}
