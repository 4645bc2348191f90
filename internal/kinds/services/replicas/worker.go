package replicas

import (
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/scenarios"
)

// errGlobalLock means that a program with a load and evidence of work has not shown that it locks each item.
var errGlobalLock = errors.New("only one copy works at a time")

// worker is the driver of a program that takes items from a queue. Its request is an item.
type worker struct {
	daemon
	item  outcome.Item    // the first one
	idle  outcome.Changes // of an idle copy
	queue *outcome.Queue
	lead  time.Duration // from the load until the copy had begun with the latest serial item
	// effectsStay means that nothing restores the effects, which only the invariant sees.
	effectsStay bool
}

// restoreItems undoes what items have done. It leaves what the copies keep for themselves, such as a leader's lease.
func (w *worker) restoreItems() {
	ofItems, polled := slices.Concat(w.item.Loaded, w.item.End), w.polled()
	w.restore(func(c contents.Change) bool {
		inQueue := w.filter.IsQueue(c.Table) && !w.filter.IsBackground(c.Table)
		if w.effectsStay && inQueue && c.Old != nil { // the ids of items must not begin again
			return false
		}
		ofItem := slices.ContainsFunc(ofItems, func(other contents.Change) bool {
			return other.Table == c.Table && !outcome.OnlyTimes(other) && !other.Expires
		})
		return ofItem || !w.filter.IsBackground(c.Table) && !(slices.Contains(polled, c.Table) && (c.Expires || c.Old != nil))
	})
}

// begin stops a copy that has begun more items than it has finished. It might still write their effects.
func (w *worker) begin(t *story) {
	steps := w.Requests[0].Calls().With(servicelog.Reads, servicelog.Locks, servicelog.Writes, servicelog.Unlocks)
	for _, r := range []*replica{w.a, w.b} {
		rounds := func(step *servicelog.Call) float64 {
			return float64(len(w.traffic.Calls().Of(r.name).Where(isLike(step)))) / float64(len(steps.Where(isLike(step))))
		}
		if len(steps) > 0 && rounds(steps.First()) > rounds(steps.Last()) {
			w.fail(r.stop())
		}
	}
	w.do(w.restoreItems, func() { w.cast(t) }, w.traffic.Begin)
}

func (w *worker) load(t *story, to *replica) {
	w.offered(t, to)
	w.mustRun("load", w.config.Load)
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
	before := len(w.queue.Pending(w.changes()))
	w.load(t, w.b)
	grown := len(w.queue.Pending(w.changes())) > before
	if !grown && !w.await(w.chance, func() bool { return w.takenBy(Second, t.last().Sent) != nil }) {
		t.last().Outcome = servicelog.Unknown
	}
}

// takenBy returns the first call with which a copy has worked on an item since some time, or nil.
func (w *worker) takenBy(name string, since int64) *servicelog.Call {
	return w.traffic.Calls().Of(name).Where(func(c *servicelog.Call) bool {
		idle := slices.Contains([]servicelog.Role{servicelog.Begins, servicelog.Commits, servicelog.Denied}, c.Role)
		return max(c.Sent, c.Answered) >= since && !idle && w.isStep(c)
	}).First()
}

// turn gives the second copy its chance to take an item while the first is held back.
func (w *worker) turn(t *story, place scenarios.Message) {
	since, claim := w.traffic.Now(), w.Requests[0].Steps[0]
	limit, looked := w.turnLimit(t, w.chance), func() bool { return false }
	if limit == w.chance && claim.Polled && len(w.polls.With(servicelog.Waits)) == 0 { // its next poll ends the wait
		limit, looked = 3*w.chance, func() bool {
			return len(w.traffic.Sent(Second, func(c *traffic.Call, _ bool) bool { return c.Text == claim.Text && c.Sent > since && c.Answered != 0 })) > 0
		}
	}
	from := t.last().Sent
	if t.outlasts() {
		from = t.log.FaultTime()
	} else if w.Lease > 0 && t.log.Fault() == "" && len(t.flights) == 1 { // other stories show what happens after the lease
		limit = min(limit, w.Lease*2/3)
	}
	w.await(limit, func() bool {
		w.supervise(t, w.b)
		return looked() || w.holds(Second) || w.takenBy(Second, from) != nil && !(t.outlasts() && w.onlyLooks(from))
	})
	w.awaitIdle(w.b, second)
	w.noteTakeover(t)
	w.noteLostLease(t)
	w.endTurn(t, place)
}

// noteLostLease records that A's lease has expired if B claimed or requeued the item while A was cut off or frozen.
// Unlike noteExpiry, it need not know the length of the lease.
func (w *worker) noteLostLease(t *story) {
	if !t.outlasts() || !t.log.Had(servicelog.TakesOver) && !w.holds(Second) {
		return
	}
	if c := w.traffic.Calls().Of(Second).Where(func(c *servicelog.Call) bool { return c.At() >= t.log.FaultTime() }).First(); c != nil {
		t.log.Incidents = append(t.log.Incidents, servicelog.Incident{Time: c.Sent, Copy: First, Kind: servicelog.LeaseEnded})
	}
}

// onlyLooks reports whether the second copy has seen the item since some time, but has not got its lock.
func (w *worker) onlyLooks(since int64) bool {
	calls := w.traffic.Calls().Of(Second).Where(func(c *servicelog.Call) bool { return c.At() >= since })
	return wasDenied(calls) || len(calls.With(servicelog.Locks, servicelog.Writes)) == 0
}

// noteTakeover notes when a copy took up the interrupted item, if one has.
func (w *worker) noteTakeover(t *story) {
	if t.log.Fault() == "" {
		return
	}
	since, claim := t.log.FaultTime(), w.Requests[0].Steps[0]
	if denied := w.traffic.Calls().With(servicelog.Denied).Last(); denied != nil {
		since = max(since, denied.At())
	}
	c := w.takenBy(Second, since)
	if c == nil || w.onlyLooks(since) && !w.holds(Second) {
		own := w.traffic.Calls().Of(First)
		c = own.Where(func(c *servicelog.Call) bool {
			return c.Sent > since && c.Command == claim.Command && c.Text == claim.Text && c.Number > claim.Number && wrote(own.After(c))
		}).First()
	}
	if c != nil {
		t.noteTakeover(c.Copy, max(since, c.Sent))
	}
}

// gather lets both copies ask for an item at the same moment.
func (w *worker) gather(t *story) {
	claim := w.Requests[0].Steps[0]
	w.fail(w.data.Prolong(w.ctx, 4*overlap))
	for _, name := range []string{First, Second} {
		w.traffic.Hold(name, func(c *traffic.Call, reply bool) bool { return !reply && c.Text == claim.Text })
	}
	w.await(3*w.chance, func() bool { return w.holds(First) && w.holds(Second) })
	w.load(t, w.a)
	w.traffic.Release(First)
	w.traffic.Release(Second)
	w.await(w.chance, func() bool { return len(w.traffic.Calls()) > 0 })
	w.fail(w.data.Prolong(w.ctx, 0))
}
