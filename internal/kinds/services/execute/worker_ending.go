package execute

import (
	"context"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

func (w *worker) end(ctx context.Context, s *story) error {
	w.election.mayChange = w.election.mayChange || s.fault() != ""
	if err := w.daemon.release(ctx, s); err != nil {
		return err
	}
	if err := w.awaitItems(ctx, s); err != nil {
		return err
	}
	damaged, err := w.readOutcome(ctx, s)
	if damaged {
		err = w.confirmDamage(ctx, s)
	}
	if err != nil {
		return err
	}
	return w.daemon.close(ctx, s)
}

// readOutcome looks for damage. If a fault has caused none, readOutcome checks whether the fault harms the next item.
func (w *worker) readOutcome(ctx context.Context, s *story) (damaged bool, err error) {
	e := w.env
	if s.isStuck() {
		return false, nil
	}
	e.watch.Settle(ctx, moment)
	if err := w.daemon.supervise(ctx, s, a, b); err != nil { // a copy may have crashed after its last call
		return false, err
	}
	if damaged, err := s.findDamage(ctx); damaged || err != nil {
		return damaged, err
	}
	canQueue := e.model.Repeatable && len(s.attempts) == 1 && s.faults.outage == nil
	mayHaveLeftover := s.log.Fault() != "" && (s.observed.Interrupted || !e.model.Worker.Queue.Finished(s.observed.Changes))
	if !canQueue || !mayHaveLeftover {
		return false, nil
	}
	if err := w.queueLater(ctx, s); err != nil || s.isStuck() {
		return false, err
	}
	return s.findDamage(ctx)
}

// confirmDamage returns an error if something other than the story explains its damage.
func (w *worker) confirmDamage(ctx context.Context, s *story) error {
	e := w.env
	switch {
	case s.observed.Alone: // the story is a serial run itself
		if err := e.learn(ctx, learn.Repeat{Run: learn.Items(1, s.observed.Run)}); err != nil {
			return err
		}
		return e.requireInvariant(ctx, "several items in turn")
	case e.model.Worker.HasLeftover(s.log):
		return oracle.Missed("a replica was still working on an item from an earlier story")
	case s.faults.outage == nil && !s.log.Explained():
		return w.repeatAlone(ctx, s)
	}
	return nil
}

// queueLater queues a further item on the data that the fault has left. The story is stuck unless that item is finished.
func (w *worker) queueLater(ctx context.Context, s *story) error {
	e := w.env
	before := s.log.Rows
	if err := w.queue(ctx, s, b); err != nil {
		return err
	}
	later := s.last()
	later.Later = true
	limit := w.daemon.stuckLimit(s.pace)
	worked, err := e.watch.Poll(ctx, limit, func() (bool, error) {
		if err := w.daemon.supervise(ctx, s, a, b); err != nil {
			return false, err
		}
		err := s.observe(ctx)
		isTaken := w.hasTaken(a, later.Sent) || w.hasTaken(b, later.Sent)
		return isTaken && (s.log.Explained() || s.log.HasSurplus()), err
	})
	if err != nil {
		return err
	}
	endedWithEffect := e.model.Worker.Queue.Finished(s.observed.Changes) && servicelog.Compare(before, s.log.Rows) != nil
	if !worked && !endedWithEffect {
		s.observed.Stuck = fmt.Sprintf("the interrupted item has had its effect, but the next one is not finished after %v", limit.Round(time.Second))
		return nil
	}
	interrupted := s.observed.Interrupted
	s.observed.Interrupted = false // awaitItems must not wait for a takeover of this item
	err = w.awaitItems(ctx, s)
	s.observed.Interrupted = interrupted
	e.watch.Settle(ctx, moment)
	return err
}

// repeatAlone repeats the serial run on B. A value such as a date may have changed since the model was made.
func (w *worker) repeatAlone(ctx context.Context, s *story) error {
	if err := w.env.copies.Stop(a); err != nil {
		return err
	}
	if err := w.restoreItems(ctx); err != nil {
		return err
	}
	if err := w.daemon.ensureRunning(ctx, b); err != nil {
		return err
	}
	w.daemon.swap() // runItem uses A
	defer w.daemon.swap()
	for n := 1; n <= len(s.attempts); n++ {
		run, finished, err := w.runItem(ctx, w.daemon.patience(s.pace))
		if err == nil && finished {
			err = w.env.learn(ctx, learn.Repeat{Run: learn.Items(n, run)})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitItems waits until the copies have finished the story's items. The story is stuck if an item stays unfinished.
func (w *worker) awaitItems(ctx context.Context, s *story) error {
	began := time.Now()
	lastBusy := began
	for {
		if err := w.daemon.supervise(ctx, s, a, b); err != nil {
			return err
		}
		if s.observed.Interrupted {
			w.noteTakeover(s)
		}
		idle, err := w.daemon.areIdle(ctx, a, b)
		if err != nil {
			return err
		}
		isOverdue := time.Since(began) >= w.daemon.stuckLimit(s.pace)
		if idle || isOverdue {
			if err := s.observe(ctx); err != nil {
				return err
			}
			if isOverdue || time.Since(lastBusy) >= w.idleLimit(s) {
				w.env.oracle.NoteUnfinished(&s.observed, s.log, time.Since(began).Round(time.Second))
				return nil
			}
		} else {
			lastBusy = time.Now()
		}
		sleep.For(ctx, min(max(moment, time.Since(began)/20), lateWork))
	}
}

// idleLimit returns how long the copies must be idle before the latest data counts as the story's outcome.
func (w *worker) idleLimit(s *story) time.Duration {
	e := w.env
	switch e.oracle.Outlook(&s.observed, s.log) {
	case oracle.MaySettle:
		return second + 2*e.model.Chance
	case oracle.MayReturn:
		return w.daemon.patience(s.pace) + 3*e.facts.Start
	case oracle.Overdue:
		return w.daemon.stuckLimit(s.pace)
	}
	return 0
}
