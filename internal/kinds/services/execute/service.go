package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// service is the driver of a program that answers requests, whether they are given or recorded.
type service struct {
	env       *env
	tools     *tools
	idleLocks int // the number of advisory locks that stay after serial runs
	// confirmed has the harm that has outlasted both a long wait and new serial runs of the current model, by harmKey.
	confirmed map[string]bool
}

func checkSerialRequest(e *env, x *attempt, nth int) error {
	if !x.Reply.Hung && e.copies.Runs(x.Copy) {
		return nil
	}
	return fmt.Errorf("the request %s fails without any overlap, as number %d of one request after another: %s",
		e.model.Requests[x.Index].Title, nth, e.describe(x))
}

func (d *service) begin(ctx context.Context, _ *story) error { return d.tools.serial.reset(ctx) }

func (d *service) move(ctx context.Context, s *story, m scenarios.Move) (made bool, err error) {
	if m.Name != move.Work {
		return false, nil
	}
	if err := checkMove(s, m); err != nil {
		return true, err
	}
	return true, d.runQueuedWork(ctx, s)
}

// runQueuedWork gives the companions and the timers of B one turn.
func (d *service) runQueuedWork(ctx context.Context, s *story) error {
	worker := append(d.env.model.Steps().Companions(), b)[0]
	s.note(worker, servicelog.WorkRuns)
	began := d.env.traffic.Now()
	return d.tools.backlog.drain(ctx, drainOptions{
		firstTimer: b,
		enough:     func() (bool, error) { return d.tools.backlog.hasWorkedSince(began), nil },
		impatient:  s.heldCompanion != "",
	})
}

func (d *service) end(ctx context.Context, s *story) error {
	released := d.env.traffic.Now()
	if err := finishRequests(ctx, s); err != nil {
		return err
	}
	s.observed.Judged = !s.isStuck()
	if err := d.readOutcome(ctx, s); err != nil {
		return err
	}
	if s.faults.outage != nil { // the data cannot be restored for a later request
		s.observed.TriedLater = s.isStuck()
		return requireReconnect(s, released)
	}
	if s.incidents().Had(servicelog.Crashes) { // the crash may have left locks, and may have ended both copies
		return nil
	}
	if err := d.checkLiveness(ctx, s); err != nil {
		return err
	}
	if s.isStuck() {
		return d.dropLocks()
	}
	if s.isTrial {
		return nil
	}
	s.updateLog()
	if err := d.explainKeys(ctx, s); err != nil || s.log.Explained() {
		return err
	}
	return d.confirmModel(ctx, s)
}

func (d *service) abort(ctx context.Context, s *story) error {
	if e := d.env; !e.startsQuickly() && s.fault() == "" && len(s.pending()) > 0 { // a short wait may save a slow restart
		e.releaseAll()
		e.watch.Await(ctx, second+10*s.profile().Took, func() bool { return len(s.pending()) == 0 })
		e.watch.Settle(ctx, e.model.Late.Quiet)
	}
	mayHoldLocks := len(s.pending()) > 0 || s.isStuck()
	err := errors.Join(s.abort(ctx), s.faults.retireIfEnded())
	if mayHoldLocks {
		return errors.Join(err, d.dropLocks())
	}
	return err
}

// dropLocks kills both copies, so that their locks cannot block the next story.
// A pooler would keep those locks, so with a pooler dropLocks also marks the servers as tainted.
func (d *service) dropLocks() error {
	d.env.tainted = d.env.tainted || d.env.config.Pooled()
	return d.env.copies.Stop(a, b)
}

// readOutcome reads the errors and the data, retries an interrupted request, and checks the invariant.
func (d *service) readOutcome(ctx context.Context, s *story) error {
	if !s.isStuck() {
		if err := noteFailures(ctx, s); err != nil {
			return err
		}
	}
	if s.outlastsLease() && s.first().Outcome == servicelog.Unknown && !s.hadSuccess() { // all requests failed, so a client would retry
		s.observed.Interrupted = true
	}
	if err := d.observePatiently(ctx, s); err != nil {
		return err
	}
	if err := s.faults.retireIfEnded(); err != nil || s.isStuck() {
		return err
	}
	if s.log.Unfinished() {
		return retryInterrupted(ctx, s)
	}
	// The request has made all its writes. Its data is judged before any retry, which could overwrite the damage.
	if err := s.checkInvariantAfterWork(ctx); err != nil {
		return err
	}
	needsRetry := s.observed.Interrupted && !s.first().succeeded()
	if needsRetry && !s.breaksInvariant() && s.log.Explained() {
		return retryInterrupted(ctx, s)
	}
	return nil
}

// observePatiently reads the data. If the data looks wrong, it waits much longer for late work, and reads the data again.
func (d *service) observePatiently(ctx context.Context, s *story) error {
	e := d.env
	if err := s.observe(ctx); err != nil || s.log.Unfinished() || s.log.Explained() {
		return err
	}
	onlyRepeatsHarm := s.pace.Hurry && !s.isTrial && d.confirmed[harmKey(s)]
	if onlyRepeatsHarm && !e.model.Late.Lingers {
		return nil
	}
	e.watch.Settle(ctx, lateWork+2*e.model.Late.Quiet)
	err := d.tools.backlog.drain(ctx, drainOptions{
		enough: func() (bool, error) { return false, nil },
		settle: func() error {
			e.watch.Settle(ctx, lateWork+2*d.tools.backlog.quiet())
			return nil
		},
	})
	if err != nil {
		return err
	}
	return s.observe(ctx)
}

// noteFailures describes the errors and the crashes in a story without a fault. It stops what is left of a crashed copy.
func noteFailures(ctx context.Context, s *story) error {
	e := s.env
	for _, x := range s.attempts {
		if x.Outcome != servicelog.Unknown || s.fault() != "" {
			continue
		}
		e.awaitIdle(ctx, x.Copy, second) // the copy may log its error after it has answered
		// Wait until the copy has exited or accepts connections, because a crashing copy closes its port before it exits.
		e.watch.Await(ctx, longestDelay, func() bool { return !e.copies.Runs(x.Copy) || e.network.Listens(x.Copy) })
		x.Failure = e.describe(x)
	}
	for _, name := range e.copies.Names() {
		crashed, err := s.noteCrash(ctx, name)
		if crashed {
			err = e.copies.Stop(name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// requireReconnect returns an error if a story would pass only because B reached no server before A was released.
func requireReconnect(s *story, released int64) error {
	gotThrough := func(c *servicelog.Call) bool { return c.Sent < released && c.Answered != 0 && !c.Failed }
	if !slices.ContainsFunc(s.log.Calls.Of(b), gotThrough) && s.log.Explained() {
		return oracle.Missed("%s reached no server after the %s", b, s.faults.outage.Kind)
	}
	return nil
}

// checkLiveness checks that a later request gets through. It skips an expensive check if the story cannot have left a lock.
func (d *service) checkLiveness(ctx context.Context, s *story) error {
	e := d.env
	if !s.observed.Judged { // a request of the story itself has hung
		s.observed.TriedLater = true
		return nil
	}
	isExpensive := e.rules.recorded || e.model.Backlog.AwaitsPolls()
	if isExpensive && oracle.EndedCleanly(s.log) && !slices.ContainsFunc(s.observed.Changes, e.model.Filter.IsTaken) {
		return nil
	}
	s.observed.TriedLater = true
	if err := findPooledLock(ctx, s, d.idleLocks); err != nil {
		return err
	}
	return tryLater(ctx, s)
}

// confirmModel repeats the story's requests serially, in both orders, before the story counts as a violation.
// An application does so once for each harm, because the search for a window fails a dozen stories in a row.
func (d *service) confirmModel(ctx context.Context, s *story) error {
	order := s.order()
	savesTime := d.env.rules.recorded && len(order) == 2
	if savesTime && d.confirmed[harmKey(s)] {
		return nil
	}
	if err := d.tools.serial.repeat(ctx, b, order...); err != nil {
		return err
	}
	if !savesTime || order[0] != order[1] {
		slices.Reverse(order)
		if err := d.tools.serial.repeat(ctx, b, order...); err != nil {
			return err
		}
	}
	if !savesTime {
		return nil
	}
	s.updateLog() // the new serial runs may explain the story
	if !s.log.Explained() {
		d.confirmed[harmKey(s)] = true
	}
	return nil
}

// harmKey is equal for two stories of one model that have the same fault and the same harm.
func harmKey(s *story) string {
	harm := cmp.Or(s.log.Harm(), &servicelog.Harm{})
	return fmt.Sprintln(s.fault(), harm.Kind, harm.Data)
}
