package execute

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// worker is the driver of a program that takes items from a queue. Each item counts as a request.
type worker struct {
	env      *env
	tools    *tools
	daemon   *daemon
	election *election
	pickup   time.Duration // how long the latest serial item waited in the queue
}

func newWorker(e *env, t *tools) (driver, modeller) {
	w := &worker{env: e, tools: t, daemon: &daemon{env: e, launcher: t.launcher}}
	w.election = &election{env: e, stances: map[*process.Process]stance{}}
	return w, fixedModel(w.makeModel)
}

func (w *worker) restoreItems(ctx context.Context) error {
	return w.tools.restorer.restorePart(ctx, w.env.model.Worker.BelongsToItems)
}

func (w *worker) begin(ctx context.Context, s *story) error {
	e := w.env
	for _, name := range []string{a, b} {
		if !e.model.Worker.IsHalfway(e.calls().Of(name)) {
			continue
		}
		if err := e.copies.Stop(name); err != nil {
			return err
		}
	}
	if err := w.restoreItems(ctx); err != nil {
		return err
	}
	if err := w.daemon.ensureCopies(ctx, s); err != nil {
		return err
	}
	w.election.update()
	e.traffic.Begin()
	return nil
}

func (w *worker) move(ctx context.Context, s *story, m scenarios.Move) (made bool, err error) {
	switch m.Name {
	case move.Work, move.Alone:
		return true, w.queueFirst(ctx, s, m.At.Message())
	case move.Another:
		return true, w.queueSecond(ctx, s)
	case move.Turn:
		return true, w.turn(ctx, s, m.At.Message())
	case move.Gather:
		return true, w.gather(ctx, s)
	}
	return w.daemon.move(ctx, s, m)
}

func (w *worker) abort(ctx context.Context, s *story) error { return w.daemon.abort(ctx, s) }

// hasTaken reports whether a copy has worked on an item since the given time.
func (w *worker) hasTaken(name string, since int64) bool {
	return w.env.model.Worker.Taken(w.env.calls().Of(name), since) != nil
}

// queue runs --load. The report shows the new item in the column of the named copy.
func (w *worker) queue(ctx context.Context, s *story, name string) error {
	w.daemon.addWork(s, name)
	return w.env.load(ctx)
}

func (w *worker) queueFirst(ctx context.Context, s *story, place scenarios.Message) error {
	e := w.env
	var poll *servicelog.Call
	if claim := w.daemon.profile().Steps[0].Call; claim.Polled && !claim.Waited() {
		poll = claim
	}
	if s.faults.outage == nil {
		return w.daemon.holdFirst(ctx, s, place, poll, func() error { return w.queue(ctx, s, a) })
	}
	// The replica must get the item but not the claim, so both copies wait until the replica lags.
	e.traffic.Hold(a, holdEveryCall)
	e.traffic.Hold(b, holdEveryCall)
	if err := w.queue(ctx, s, a); err != nil {
		return err
	}
	if err := s.faults.prepareOutage(ctx); err != nil {
		return err
	}
	return w.daemon.holdFirst(ctx, s, place, poll, func() error {
		e.traffic.Reconsider()
		return nil
	})
}

// queueSecond queues a second item. If the queue merges that item with the first, the item need not have an effect.
func (w *worker) queueSecond(ctx context.Context, s *story) error {
	before, err := w.countPending(ctx)
	if err != nil {
		return err
	}
	if err := w.queue(ctx, s, b); err != nil {
		return err
	}
	if after, err := w.countPending(ctx); err != nil || after > before {
		return err
	}
	if !w.env.watch.Await(ctx, w.env.model.Chance, func() bool { return w.hasTaken(b, s.last().Sent) }) {
		s.last().Outcome = servicelog.Unknown
	}
	return nil
}

func (w *worker) countPending(ctx context.Context) (int, error) {
	changes, err := w.env.changes(ctx)
	return len(w.env.model.Worker.Queue.Pending(changes)), err
}

// turn gives B its chance to take an item while A is held back.
func (w *worker) turn(ctx context.Context, s *story, place scenarios.Message) error {
	e := w.env
	began := e.traffic.Now()
	claim := w.daemon.profile().Steps[0].Call
	limit := w.daemon.turnLimit(s, e.model.Chance)
	endsWithPoll := limit == e.model.Chance && claim.Polled && len(e.model.Timers.Polls.With(servicelog.Waits)) == 0
	if endsWithPoll { // the limit is only a fallback then, and can be generous
		limit *= 3
	}
	if e.model.Lease > 0 && s.fault() == "" && len(s.attempts) == 1 { // end within the lease; other stories test its expiry
		limit = min(limit, e.model.Lease*2/3)
	}
	isNewPoll := func(c *traffic.Call, _ bool) bool { return c.Repeats(claim) && c.Sent > began && c.Answered != 0 }
	_, err := e.watch.Poll(ctx, limit, func() (bool, error) {
		err := w.daemon.supervise(ctx, s, b)
		hasPolled := endsWithPoll && len(e.traffic.Sent(b, isNewPoll)) > 0
		return hasPolled || e.watch.Holds(b) || w.rivalHasItem(s), err
	})
	if err != nil {
		return err
	}
	e.awaitIdle(ctx, b, second)
	if endsWithPoll && !w.rivalHasLooked(s, claim) && !w.election.keepsOut(s, b) {
		s.observed.Missed = b + " did not look for an item while " + a + " was delayed"
	}
	w.noteTakeover(s)
	w.noteLostLease(s)
	return w.daemon.endTurn(ctx, s, place)
}

// rivalHasLooked reports whether B has worked, or has had a poll in its server, since A's hold began.
func (w *worker) rivalHasLooked(s *story, poll *servicelog.Call) bool {
	e := w.env
	held := e.traffic.Held(a)
	if len(held) == 0 || e.watch.Holds(b) || w.rivalHasItem(s) {
		return true
	}
	since := new(e.traffic.Read(held[0])).At()
	isLook := func(c *traffic.Call, _ bool) bool { return c.Repeats(poll) && (c.Answered == 0 || c.Answered > since) }
	return len(e.traffic.Sent(b, isLook)) > 0
}

// rivalHasItem reports whether B has begun with an item. After a cut or a freeze, B must also have got the item's lock.
func (w *worker) rivalHasItem(s *story) bool {
	if !s.outlastsLease() {
		return w.hasTaken(b, s.last().Sent)
	}
	since := s.incidents().FaultTime()
	return w.hasTaken(b, since) && !learn.OnlyLooks(w.env.calls().Of(b), since)
}

// noteLostLease records the end of A's lease if B has claimed or requeued the item while A was cut off or frozen.
func (w *worker) noteLostLease(s *story) {
	rivalGotIn := s.incidents().Had(servicelog.TakesOver) || w.env.watch.Holds(b)
	if !s.outlastsLease() || !rivalGotIn {
		return
	}
	faultTime := s.incidents().FaultTime()
	if c := w.env.calls().Of(b).Where(func(c *servicelog.Call) bool { return c.At() >= faultTime }).First(); c != nil {
		s.noteAt(c.Sent, a, servicelog.LeaseEnded)
	}
}

// noteTakeover notes when a copy took up the interrupted item, if one has.
func (w *worker) noteTakeover(s *story) {
	e := w.env
	if s.fault() == "" {
		return
	}
	if takeover, ok := e.model.Worker.Takeover(e.calls(), s.incidents().FaultTime(), e.watch.Holds(b)); ok {
		s.noteTakeover(takeover.Time, takeover.Copy)
	}
}

// gather lets both copies ask for an item at the same moment.
func (w *worker) gather(ctx context.Context, s *story) error {
	e := w.env
	if err := e.database.Prolong(ctx, 4*overlap); err != nil {
		return err
	}
	claims := holdRepeatsOf(w.daemon.profile().Steps[0].Call)
	e.traffic.Hold(a, claims)
	e.traffic.Hold(b, claims)
	e.watch.Await(ctx, 3*e.model.Chance, func() bool { return e.watch.Holds(a) && e.watch.Holds(b) })
	for _, name := range []string{a, b} {
		if !e.watch.Holds(name) && !w.election.keepsOut(s, name) {
			s.observed.Missed = "the replicas did not both ask for an item"
		}
	}
	if err := w.queue(ctx, s, a); err != nil {
		return err
	}
	e.releaseAll()
	e.watch.Await(ctx, e.model.Chance, func() bool { return len(e.calls()) > 0 })
	return e.database.Prolong(ctx, 0)
}
