package replicas

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

func (w *worker) end(t *story) {
	w.release(t)
	if w.awaitItems(t); t.Stuck == "" {
		w.watch.Settle(moment)
		w.supervise(t, w.a) // a copy may have crashed after its last call
		w.supervise(t, w.b)
		damaged := t.read()
		if !damaged && t.log.Fault() != "" && t.outage == nil && w.model.Repeatable && len(t.flights) == 1 && (t.Interrupted || !w.model.Worker.Queue.Finished(t.Changes)) {
			w.queueLater(t)
			damaged = t.Stuck == "" && t.read()
		}
		if damaged && w.model.Worker.HasLeftover(t.log) && !t.has(Alone) {
			w.fail(oracle.Missed("a copy was still working on an item from an earlier story"))
		} else if damaged && t.has(Alone) {
			w.learn(learn.Repeat{Run: learn.Items(1, t.Run)})
			w.checkInvariant("several items in turn")
		} else if damaged && t.outage == nil && !t.log.Explained() {
			w.do(func() { w.repeatAlone(t) })
		}
	}
	w.close(t)
}

// queueLater queues a further item, which meets what the fault has left behind. It sets t.Stuck unless that item is finished.
func (w *worker) queueLater(t *story) {
	before, interrupted := t.log.Rows, t.Interrupted
	w.load(t, w.b)
	later := t.last()
	later.Later = true
	worked := w.watch.Await(w.limit(t.Takeover), func() bool {
		w.supervise(t, w.a)
		w.supervise(t, w.b)
		t.observe()
		return cmp.Or(w.takenBy(First, later.Sent), w.takenBy(Second, later.Sent)) != nil && (t.log.Explained() || t.log.HasSurplus())
	})
	if !worked && (!w.model.Worker.Queue.Finished(t.Changes) || servicelog.Compare(before, t.log.Rows) == nil) {
		t.Stuck = fmt.Sprintf("the interrupted item has had its effect, but the next one is not finished after %v", w.limit(t.Takeover).Round(time.Second))
		return
	}
	t.Interrupted = false // nobody has to take this item over
	w.awaitItems(t)
	w.watch.Settle(moment)
	t.Interrupted = interrupted
}

// repeatAlone repeats the serial run before a story counts as a failure. A value such as a date may have changed since the first one.
func (w *worker) repeatAlone(t *story) {
	w.fail(w.a.Stop())
	if w.restoreItems(); !w.b.Runs() {
		w.startIdle(w.b)
	}
	w.swap()
	defer w.swap()
	for n := 1; n <= len(t.flights); n++ {
		if run, ok := w.runItem(w.patience(t.Takeover)); ok {
			w.learn(learn.Repeat{Run: learn.Items(n, run)})
		}
	}
}

// awaitItems waits for the copies to finish the story's items. It sets t.Stuck if an item is left unfinished.
func (w *worker) awaitItems(t *story) {
	began, busy := time.Now(), time.Now()
	for ; !w.failed(); sleep.For(w.ctx, min(max(moment, time.Since(began)/20), lateWork)) {
		w.supervise(t, w.a)
		w.supervise(t, w.b)
		if t.Interrupted {
			w.noteTakeover(t)
		}
		if (w.works(w.a) || w.works(w.b)) && time.Since(began) < w.limit(t.Takeover) {
			busy = time.Now()
			continue
		}
		if t.observe(); time.Since(busy) >= w.waitFor(t) || time.Since(began) > w.limit(t.Takeover) {
			break
		}
	}
	w.oracle.NoteUnfinished(&t.Story, t.log, time.Since(began).Round(time.Second))
}

// waitFor returns how long the copies may stay idle before the latest data is the outcome of the story.
func (w *worker) waitFor(t *story) time.Duration {
	return map[oracle.Outlook]time.Duration{
		oracle.MaySettle: second + 2*w.model.Chance, oracle.MayReturn: w.patience(t.Takeover) + 3*w.seen.Start, oracle.Overdue: w.limit(t.Takeover),
	}[w.oracle.Outlook(&t.Story, t.log)]
}
