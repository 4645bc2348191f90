package race

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file is about the work that the requests of a service queue for its companions and its timers.

// Flaws that need only a second request before the work of the first.
var (
	checkedBeforeQueue = &flaw{name: "Checked before the queue", text: "both requests were accepted before their queued work began, and that work sent {first} for each.",
		repair: "Check again in the work, in the transaction that writes. Or let the request record its claim, so that the next request is refused.", ownEdges: true}
	itemReplaced = &flaw{name: "Item lost in the queue", text: "both requests queued work before it began, and that work sent {first} for only one.",
		repair: "Give each request an item of its own, or add to the item that is waiting instead of replacing it.", ownEdges: true}
)

func newSide(name string, own calls) side {
	writes := own.With(servicelog.Writes).Where(func(c *call) bool { return !own.IsUpkeep(c) })
	return side{name, own, own.With(servicelog.Locks), writes}
}

// sidesOf returns what the held copy or companion has done, and what its rivals have done. A companion that
// works during the hold is among the rivals, even if another of its calls is the held one.
func sidesOf(l *servicelog.Log) (own, other side) {
	held := l.Calls.Held()
	if held == nil || l.Calls.Companions() == nil {
		return newSide("A", l.Calls.Of("A")), newSide("B", l.Calls.Of("B"))
	}
	holder := cmp.Or(held.Place().By, "A")
	isRival := func(c *call) bool {
		return c.Copy == "B" || servicelog.IsCompanion(c.Copy) && c != held && held.Sent < c.Sent && c.Sent < held.HeldUntil
	}
	awaited := l.Requests[0].Answered > held.HeldUntil // the companion works for A's request, as if it were part of A
	rivals, name := l.Calls.Where(isRival), "B"
	if last := rivals.With(servicelog.Writes).Where(func(c *call) bool { return held.Sent < c.Sent && c.Sent < held.HeldUntil }).Last(); last != nil && last.Copy != holder {
		name = last.Copy
	}
	return newSide(holder, l.Calls.Where(func(c *call) bool {
		return !isRival(c) && (c.Copy == holder || awaited && c.Sent < l.Requests[0].Answered)
	})), newSide(name, rivals)
}

// isBacklog reports whether two requests came one after another, and all queued work only after both.
func (e *evidence) isBacklog() bool {
	first := e.Calls.Work().First()
	return e.Kind == servicelog.Service && first != nil && len(e.Requests) == 2 && e.Calls.Held() == nil && e.Fault() == "" &&
		e.Requests[0].Answered < e.Requests[1].Sent && e.Requests[1].Answered < first.Sent
}

// blameBacklog explains harm that needs nothing but a second request before the work of the first.
func blameBacklog(e *evidence) *cause {
	if !e.isBacklog() {
		return nil
	}
	writes := e.damaged(e.Calls.Work().With(servicelog.Writes).Where(func(c *call) bool { return !c.Polled }))
	switch write := writes.Last(); {
	case write == nil:
		return nil
	case len(writes.Where(write.Resembles)) == 1:
		return &cause{flaw: itemReplaced, own: write.Copy, first: write}
	default:
		return &cause{flaw: checkedBeforeQueue, own: write.Copy, first: write}
	}
}

// occasionOfWork is occasion for a story whose queued work is part of the race. It returns "" for any other.
func (e *evidence) occasionOfWork() string {
	if e.Kind != servicelog.Service || e.hasFault() {
		return ""
	}
	first, last, held := e.Label(e.Requests[0].Index), e.Label(e.Requests[len(e.Requests)-1].Index), e.held()
	if last == first && len(e.Requests) > 1 {
		last = "another " + last
	}
	switch holdsWork := held != nil && slices.Contains(e.Calls.Work(), held) && e.Requests[0].Answered < held.HeldUntil; {
	case e.isBacklog():
		return last + " came before the work that " + first + " had queued"
	case holdsWork && len(e.Requests) == 1:
		return "both replicas did the work that " + first + " had queued"
	case holdsWork && e.Had(servicelog.WorkRuns):
		return "the work that " + first + " had queued overlapped with that of " + last
	case e.Had(servicelog.WorkRuns) && len(e.Requests) == 1:
		return first + " overlapped with the work that it had queued"
	case holdsWork || e.Had(servicelog.WorkRuns):
		return "the work that " + first + " had queued overlapped with " + last
	}
	return ""
}
