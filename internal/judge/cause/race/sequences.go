package race

import (
	"cmp"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

var checkedEarlier = &flaw{
	name: "Check in an earlier request",
	text: "{own} checked with {first}, and a later request of that client relied on the result. No lock lasts from one request to the next.",
	repair: "Check again in the request that writes, and refuse there: make {second} conditional, or lock and read before it. " +
		"Or let the first request reserve what it has checked.",
}

// blameSequence explains two clients that have both got through their sequences. It leaves a window that opens in
// the last request to the other rules, because that request then checks again, but without a lock.
func blameSequence(e *evidence) *cause {
	if !e.Sequences || e.first == nil || e.first.Sent-e.Requests[0].Sent >= int64(e.Requests[0].LastStep) {
		return nil
	}
	relying := e.own.After(e.first).With(servicelog.Writes).Where(func(w *call) bool { return w.Affects(e.first) })
	return &cause{flaw: checkedEarlier, first: e.first, second: cmp.Or(relying.Last(), e.second)}
}
