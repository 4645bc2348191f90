package replicas

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

func (w *worker) end(t *story) {
	w.release(t)
	if w.awaitItems(t); t.stuck == "" {
		w.settle(moment)
		w.noteLateDelivery(t)
		damaged := t.read()
		if !damaged && t.log.Fault() != "" && t.outage == nil && w.Repeatable && len(t.flights) == 1 && (t.interrupted || !w.queue.Finished(t.changed)) {
			w.queueLater(t)
			damaged = t.stuck == "" && t.read()
		}
		if damaged && w.hadLeftover(t) && !t.has(Alone) {
			w.doubt("%s: a copy was still working on an item from an earlier story", Missed)
		} else if damaged && t.has(Alone) {
			w.confirm(sample{w.items(1), t.changed})
			w.checkInvariant("several items in turn")
		} else if damaged && t.outage == nil && !t.log.Explained() {
			w.do(func() { w.repeatAlone(len(t.flights)) })
		}
	}
	w.conclude(t)
}

// queueLater queues a further item, which meets what the fault has left behind. It sets t.stuck unless that item is finished.
func (w *worker) queueLater(t *story) {
	before, interrupted := t.log.Rows, t.interrupted
	w.load(t, w.b)
	later := t.last()
	later.Later = true
	worked := w.await(w.limit(), func() bool {
		w.supervise(t, w.a)
		w.supervise(t, w.b)
		t.observe()
		return cmp.Or(w.takenBy(First, later.Sent), w.takenBy(Second, later.Sent)) != nil && (t.log.Explained() || t.log.HasSurplus())
	})
	if !worked && (!w.queue.Finished(t.changed) || servicelog.Compare(before, t.log.Rows) == nil) {
		t.stuck = fmt.Sprintf("the interrupted item has had its effect, but the next one is not finished after %v", w.limit().Round(time.Second))
		return
	}
	t.interrupted = false // nobody has to take this item over
	w.awaitItems(t)
	w.settle(moment)
	t.interrupted = interrupted
}

// hadLeftover reports whether a copy wrote before this story queued its first item. Such a write belongs to an earlier story.
func (w *worker) hadLeftover(t *story) bool {
	return slices.ContainsFunc(w.traffic.Calls().With(servicelog.Writes).Where(w.isStep), func(c *servicelog.Call) bool {
		if c.Polled { // the story may have held it back until the item was queued
			return c.Answered < t.flights[0].Sent
		}
		return c.Sent < t.flights[0].Sent
	})
}

// noteLateDelivery records an expired lease if an item was delivered again after the lease's end.
// The first repeated step dates that delivery, because a queue may use a different call to claim an expired item.
// Cuts and freezes count too, because A's open transaction can block the delivery until A resumes.
func (w *worker) noteLateDelivery(t *story) {
	if t.log.Fault() != "" && !t.outlasts() {
		return
	}
	steps, calls := w.Requests[0].Calls(), w.traffic.Calls()
	for _, step := range steps {
		if sent, usual := calls.Where(isLike(step)), len(t.flights)*len(steps.Where(isLike(step))); len(sent) > usual {
			w.noteExpiry(t, max(sent[usual].Sent, sent[usual].Answered))
			return
		}
	}
}

// repeatAlone repeats the serial run before a story counts as a failure. A value such as a date may have changed since the first one.
func (w *worker) repeatAlone(items int) {
	w.fail(w.a.stop())
	if w.restoreItems(); !w.b.runs() {
		w.startIdle(w.b)
	}
	w.swap()
	defer w.swap()
	for n := 1; n <= items; n++ {
		if changes, ok := w.runItem(w.patience()); ok {
			w.confirm(sample{w.items(n), changes})
		}
	}
}

// awaitItems waits for the copies to finish the story's items. It sets t.stuck if an item is left unfinished.
func (w *worker) awaitItems(t *story) {
	began, busy := time.Now(), time.Now()
	for ; !w.failed(); sleep.For(w.ctx, min(max(moment, time.Since(began)/20), lateWork)) {
		w.supervise(t, w.a)
		w.supervise(t, w.b)
		if t.interrupted {
			w.noteTakeover(t)
		}
		if (w.works(w.a) || w.works(w.b)) && time.Since(began) < w.limit() {
			busy = time.Now()
			continue
		}
		if t.observe(); time.Since(busy) >= w.waitFor(t) || time.Since(began) > w.limit() {
			break
		}
	}
	visible, waited := w.filter.HasEffect(w.item), time.Since(began).Round(time.Second)
	switch pending := w.queue.Pending(t.changed); {
	case visible && t.log.Explained(), t.log.HasSurplus():
	case pending != nil:
		t.stuck = fmt.Sprintf("after %v, the item %s %s", waited, servicelog.StillQueued, pending[0])
	case visible && !w.filter.HasEffect(outcome.Item{Loaded: w.item.Loaded, End: t.changed}):
		t.stuck = fmt.Sprintf("after %v, the item has had no effect, and no copy takes it again", waited)
	}
}

// waitFor returns how long the copies may stay idle before the latest data is the outcome of the story.
func (w *worker) waitFor(t *story) time.Duration {
	finished, right := w.queue.Finished(t.changed), t.log.Explained()
	mayReturn := t.interrupted && !t.log.Had(servicelog.TakesOver)
	switch {
	case t.log.HasSurplus():
		return 0
	case len(t.calls) == 0, !finished && (!right || !w.filter.HasEffect(w.item)), mayReturn && w.Lease == 0 && (w.unreadable || w.queue.Pending(t.changed) != nil):
		return w.limit()
	case !finished, mayReturn && (!w.queue.Visible() || !right):
		return w.patience() + 3*w.Start
	case !right:
		return second + 2*w.chance
	}
	return 0
}
