package execute

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// job is the driver of a program that ends. Each run of the job counts as a request.
type job struct {
	env   *env
	tools *tools
}

func newJob(e *env, t *tools) (driver, modeller) {
	j := &job{env: e, tools: t}
	return j, fixedModel(j.makeModel)
}

// wipeAndSetUp restores the data of a job. A job may change the schema, so the servers are emptied and set up again.
func wipeAndSetUp(ctx context.Context, e *env, _ func(contents.Change) bool) error {
	if err := errors.Join(e.copies.Stop(a, b), e.shell.TearDown()); err != nil {
		return err
	}
	return inOrder(ctx, e.checkpoints.Wipe, e.shell.SetUp, e.load, e.data.Mark)
}

func (j *job) begin(ctx context.Context, _ *story) error { return j.tools.restorer.restore(ctx) }

// move skips a retry unless the last run has released a lock and the story has room for another run.
func (j *job) move(_ context.Context, s *story, m scenarios.Move) (made bool, err error) {
	if m.Name != move.Retry {
		return false, nil
	}
	hasReleased := s.last().hasEnded() && len(j.env.callsOf(s.last()).With(servicelog.Unlocks)) > 0
	return !hasReleased || !hasRoomForExtraRun(s), nil
}

// hasRoomForExtraRun reports whether an extra run and the final run both fit into the story.
func hasRoomForExtraRun(s *story) bool { return len(s.attempts)+2 <= learn.MostRuns }

func (*job) abort(ctx context.Context, s *story) error { return s.abort(ctx) }

// end runs the job again to finish any remaining work. That later run may overwrite damage,
// so end checks the data first if all runs have succeeded without an interruption.
func (j *job) end(ctx context.Context, s *story) (err error) {
	if err := finishRequests(ctx, s); err != nil {
		return err
	}
	damaged := false
	if s.observed.Interrupted {
		j.awaitChildren(ctx)
	} else if !slices.ContainsFunc(s.attempts, func(x *attempt) bool { return x.Status != learn.Succeeded }) {
		if damaged, err = s.findDamage(ctx); err != nil {
			return err
		}
	}
	s.observed.TriedLater = true
	recovered, err := j.recover(ctx, s, damaged)
	if err != nil {
		return err
	}
	s.observed.Judged = damaged || recovered
	if !s.observed.Judged {
		s.observed.Invariant = nil
		s.observed.Calls = j.env.traffic.Calls(true)
		return nil
	}
	if s.observed.TriedLater && !s.log.Explained() && s.faults.outage == nil { // confirm the model before the story counts as a violation
		return j.tools.serial.repeat(ctx, b, s.order()...)
	}
	return nil
}

// awaitChildren waits for the children of an interrupted run, which may go on with the job.
func (j *job) awaitChildren(ctx context.Context) {
	if p := j.env.inspector.Process(a); p != nil {
		select {
		case <-p.Gone:
		case <-ctx.Done():
		case <-time.After(2*second + 10*j.env.model.Requests[0].Took):
		}
	}
}

// recover reports whether a later run gets through, and no lock is left in a pool.
func (j *job) recover(ctx context.Context, s *story, damaged bool) (bool, error) {
	if s.isStuck() {
		return false, nil
	}
	if stuck, err := j.runLater(ctx, s, damaged); stuck || err != nil {
		return false, err
	}
	err := findPooledLock(ctx, s, 0)
	return !s.isStuck(), err
}

// runLater runs the job once more, and again after its lease if need be. If the data is already damaged, these runs do not change the outcome.
func (j *job) runLater(ctx context.Context, s *story, damaged bool) (stuck bool, err error) {
	e := j.env
	if err := e.endLeases(ctx); err != nil {
		return false, err
	}
	lease, err := e.lease(ctx)
	if err != nil {
		return false, err
	}
	leaseEnd := time.Now().Add(max(lease.Left, e.config.TTL*5/4) + second/2)
	for try := 1; ; try++ {
		x, err := j.runAlone(ctx, s, damaged)
		if err != nil {
			return false, err
		}
		stuck = e.oracle.WhyStuck(&s.observed) != ""
		if stuck && lease.Left > max(e.config.Timeout, 2*e.config.TTL) {
			s.remark(fmt.Sprintf("no story waited for the end of the lease of %v, which is longer than --timeout", lease.Left.Round(time.Second)))
			s.observed.TriedLater = false
			return true, nil
		}
		beganAfterLease := time.Since(leaseEnd) > time.Duration(x.Answered-x.Sent)
		isLast := try > 1 || x.Reply.Hung || beganAfterLease
		if !damaged && (!stuck || isLast) {
			s.attempts = append(s.attempts, x)
		}
		if !stuck {
			if again, err := j.checkLaterRun(ctx, s, damaged); err != nil || !again {
				return false, err
			}
		}
		if isLast {
			return stuck, nil
		}
		sleep.For(ctx, time.Until(leaseEnd))
	}
}

// checkLaterRun reads the data after a later run that got through. It asks for another run if the data is wrong and
// --ttl states a lease, because the run may have skipped its work without any sign.
func (j *job) checkLaterRun(ctx context.Context, s *story, damagedBefore bool) (again bool, err error) {
	j.noteTakeover(s)
	if damagedBefore {
		return false, nil
	}
	damaged, err := s.findDamage(ctx)
	mayAwaitLease := s.observed.Interrupted && j.env.config.TTL != 0
	return damaged && mayAwaitLease && len(s.attempts) != learn.MostRuns, err
}

// runAlone runs the job without a rival, and keeps that run as the story's later run. If a run outlasts its own lease
// and fails, as it may on a busy machine, the job gets another run while the story has room.
func (j *job) runAlone(ctx context.Context, s *story, damaged bool) (*attempt, error) {
	e := j.env
	for {
		x, err := j.tools.client.send(ctx, 0, e.sender.List()[0], b, e.model.Bound())
		if err != nil {
			return nil, err
		}
		x.Ended = x.Answered
		if damaged || !hasRoomForExtraRun(s) || !e.model.FailedAfterLease(x.Request, e.calls()) {
			run, err := e.snapshot(ctx, x)
			s.observed.Later = &run
			return x, err
		}
		x.Lonely = true
		s.attempts = append(s.attempts, x) // the failed run may have changed the data
	}
}

// noteTakeover records when B's first successful run after a fault ended.
// It skips jobs whose leases lockcheck ends early, because their takeover time would mean nothing.
func (j *job) noteTakeover(s *story) {
	endsEarly := func(step learn.Step) bool { return step.Holds.Left > 0 && !step.Holds.InRow }
	if !s.observed.Interrupted || slices.ContainsFunc(s.profile().Steps, endsEarly) {
		return
	}
	for _, x := range s.attempts {
		if x.Copy == b && x.succeeded() {
			s.noteTakeover(x.Answered, b)
		}
	}
}
