package replicas

import (
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// worker is the driver of a program that takes items from a queue. Its request is an item.
type worker struct {
	daemon
	lead time.Duration // from the load until the copy had begun with the latest serial item
}

func (w *worker) restoreItems() { w.restore(w.model.Worker.BelongsToItems) }

func (w *worker) begin(t *story) {
	for _, r := range []*replica{w.a, w.b} {
		if w.model.Worker.IsHalfway(w.calls().Of(r.name)) {
			w.fail(r.Stop())
		}
	}
	w.do(w.restoreItems, func() { w.cast(t) }, w.traffic.Begin)
}

// takenBy returns the first call with which a copy has worked on an item since some time, or nil.
func (w *worker) takenBy(name string, since int64) *servicelog.Call {
	return w.model.Worker.Taken(w.calls().Of(name), since)
}

func (w *worker) load(t *story, to *replica) {
	w.offered(t, to)
	w.mustRun("load", w.Config.Load)
}

func (w *worker) move(t *story, m scenarios.Move) (made bool) {
	switch m.Name {
	case Work, Alone:
		w.first(t, m.At.Message())
	case Another:
		w.another(t)
	case Turn:
		w.turn(t, m.At.Message())
	case Gather:
		w.gather(t)
	default:
		return w.daemon.move(t, m)
	}
	return true
}

// first queues the first item of a story.
func (w *worker) first(t *story, place scenarios.Message) {
	if t.outage == nil {
		w.take(t, place, func() { w.load(t, w.a) })
		return
	}
	// The replica must get the item, but not its claim.
	w.traffic.Hold(First, everyCall)
	w.traffic.Hold(Second, everyCall)
	w.load(t, w.a)
	t.prepareOutage()
	w.take(t, place, w.traffic.Reconsider)
}

// another queues a second item. A queue may merge it with the first, and then it need not have an effect.
func (w *worker) another(t *story) {
	before := len(w.model.Worker.Queue.Pending(w.changes()))
	w.load(t, w.b)
	grown := len(w.model.Worker.Queue.Pending(w.changes())) > before
	if !grown && !w.watch.Await(w.model.Chance, func() bool { return w.takenBy(Second, t.last().Sent) != nil }) {
		t.last().Outcome = servicelog.Unknown
	}
}

// turn gives the second copy its chance to take an item while the first is held back.
func (w *worker) turn(t *story, place scenarios.Message) {
	since, claim := w.traffic.Now(), w.model.Requests[0].Steps[0]
	limit, looked := w.turnLimit(t, w.model.Chance), func() bool { return false }
	if limit == w.model.Chance && claim.Polled && len(w.model.Timers.Polls.With(servicelog.Waits)) == 0 { // its next poll ends the wait
		limit, looked = 3*w.model.Chance, func() bool {
			return len(w.traffic.Sent(Second, func(c *traffic.Call, _ bool) bool { return c.Repeats(claim.Call) && c.Sent > since && c.Answered != 0 })) > 0
		}
	}
	from := t.last().Sent
	if t.outlasts() {
		from = t.faultTime()
	} else if w.model.Lease > 0 && t.fault() == "" && len(t.flights) == 1 { // other stories show what happens after the lease
		limit = min(limit, w.model.Lease*2/3)
	}
	w.watch.Await(limit, func() bool {
		w.supervise(t, w.b)
		return looked() || w.watch.Holds(Second) || w.takenBy(Second, from) != nil && !(t.outlasts() && learn.OnlyLooks(w.calls().Of(Second), from))
	})
	w.awaitIdle(w.b, second)
	w.noteTakeover(t)
	w.noteLostLease(t)
	w.endTurn(t, place)
}

// noteLostLease records that A's lease has expired if B claimed or requeued the item while A was cut off or frozen.
// Unlike learn.NoteExpiry, it need not know the length of the lease.
func (w *worker) noteLostLease(t *story) {
	if !t.outlasts() || !t.had(servicelog.TakesOver) && !w.watch.Holds(Second) {
		return
	}
	if c := w.calls().Of(Second).Where(func(c *servicelog.Call) bool { return c.At() >= t.faultTime() }).First(); c != nil {
		t.Incidents = append(t.Incidents, servicelog.Incident{Time: c.Sent, Copy: First, Kind: servicelog.LeaseEnded})
	}
}

// noteTakeover notes when a copy took up the interrupted item, if one has.
func (w *worker) noteTakeover(t *story) {
	if i, ok := w.model.Worker.Takeover(w.calls(), t.faultTime(), w.watch.Holds(Second)); ok && t.fault() != "" {
		t.noteTakeover(i.Copy, i.Time)
	}
}

// gather lets both copies ask for an item at the same moment.
func (w *worker) gather(t *story) {
	claim := w.model.Requests[0].Steps[0]
	w.fail(w.data.Prolong(w.ctx, 4*overlap))
	for _, name := range []string{First, Second} {
		w.traffic.Hold(name, func(c *traffic.Call, reply bool) bool { return !reply && c.Repeats(claim.Call) })
	}
	w.watch.Await(3*w.model.Chance, func() bool { return w.watch.Holds(First) && w.watch.Holds(Second) })
	w.load(t, w.a)
	w.traffic.Release(First)
	w.traffic.Release(Second)
	w.watch.Await(w.model.Chance, func() bool { return len(w.calls()) > 0 })
	w.fail(w.data.Prolong(w.ctx, 0))
}
