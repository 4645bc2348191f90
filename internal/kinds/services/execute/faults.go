package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/outage"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// longestDelay is longer than most services wait for a lock.
const longestDelay = 5500 * time.Millisecond

// faults injects the faults of one story. Each fault hits A, or the servers.
type faults struct {
	env      *env
	story    *story
	unfreeze func() error   // nil unless A is frozen
	outage   *outage.Outage // nil unless the story restarts the servers or fails them over
}

func (f *faults) inject(ctx context.Context, m scenarios.Move) error {
	switch m.Name {
	case move.Delay:
		return f.delay(ctx)
	case move.Cut, move.Freeze:
		return f.outlastLease(ctx, m.Name)
	case move.Reset:
		return f.endConnection(ctx, m.At.Message())
	case move.Terminate, move.Kill, move.KillMain:
		return f.signal(ctx, m.Name)
	case move.APIError, move.APITimeout, move.APIConflict:
		return f.injectIntoAPI(ctx, m)
	case move.Restart, move.Failover:
		return f.beginOutage(ctx)
	}
	return unknownMove(f.env, m)
}

// interrupt records a fault that may end the first request halfway.
func (f *faults) interrupt(fault string) {
	f.story.note(a, fault)
	f.story.observed.Interrupted = true
}

// delay keeps A held back until the last request gives up, but for at most half of A's lease.
func (f *faults) delay(ctx context.Context) error {
	limit := longestDelay
	if usual := f.story.profile().Lease(); usual > 0 {
		lease, err := f.env.lease(ctx)
		if err != nil {
			return err
		}
		limit = min(limit, cmp.Or(lease.Left, usual)/2)
	}
	f.interrupt(servicelog.Delay) // the held call may time out
	f.env.watch.Await(ctx, limit, f.story.last().hasEnded)
	return nil
}

// isolate holds back all of A's calls. For a freeze, it also suspends A's processes.
func (f *faults) isolate(ctx context.Context, fault string) (err error) {
	f.env.traffic.Hold(a, holdEveryCall)
	f.story.note(a, fault)
	if fault == move.Freeze {
		f.unfreeze, err = f.env.faults.Inject(ctx, worklog.Freeze)
	}
	return err
}

// outlastLease isolates A until its leases have ended.
func (f *faults) outlastLease(ctx context.Context, fault string) error {
	e := f.env
	if err := f.isolate(ctx, fault); err != nil {
		return err
	}
	e.watch.Settle(ctx, 0)
	lease, err := e.lease(ctx)
	if err != nil {
		return err
	}
	if lease.Left == 0 && e.config.TTL > 0 { // the margin is for servers that look for expired sessions only now and then
		lease = normalize.Lease{Left: e.config.TTL*5/4 + second/2, InRow: true}
	}
	if f.story.pace.Hurry && !lease.InRow {
		err := e.endLeases(ctx)
		f.story.note(a, servicelog.LeaseEndedEarly)
		return err
	}
	if lease.Left > e.model.LongestLease() {
		return leaseTooLong(lease.Left)
	}
	sleep.For(ctx, lease.Left)
	_, err = e.watch.Poll(ctx, 2*second, func() (bool, error) {
		lease, err := e.lease(ctx)
		return lease.Left == 0, err
	})
	f.story.note(a, servicelog.LeaseEnded)
	return err
}

func leaseTooLong(lease time.Duration) error {
	return learn.Inconclusive("only a real wait can show what happens after the lease of %v: allow that with --timeout %v",
		lease.Round(time.Second), lease.Round(time.Minute)+time.Minute)
}

// endConnection ends the connection of a message. Unless that message is an answer, A's further calls wait until A is resumed.
func (f *faults) endConnection(ctx context.Context, place scenarios.Message) error {
	e := f.env
	sent := e.traffic.Sent(a, holdAt(place))
	if len(sent) == 0 {
		return oracle.Missed("%s did not send %s", a, place.Command)
	}
	if place.From != "" {
		f.interrupt(servicelog.LostAnswer)
	} else {
		e.traffic.Hold(a, holdEveryCall)
		f.interrupt(worklog.Reset)
	}
	err := e.traffic.Reset(sent[0])
	e.awaitIdle(ctx, a, second) // meanwhile, the server frees the session's locks
	return err
}

func (f *faults) signal(ctx context.Context, fault string) error {
	e := f.env
	f.interrupt(fault)
	heal, err := e.faults.Inject(ctx, fault)
	if err := errors.Join(err, heal()); err != nil {
		return err
	}
	e.awaitIdle(ctx, a, second)
	if e.inspector.Scan(a) > 0 { // A is still shutting down, or its children live on
		return nil
	}
	if err := e.resetHeld(a); err != nil || e.rules.findsWork {
		return err
	}
	f.story.first().abandon()
	return e.endLeases(ctx)
}

// thaw lets the processes of A run, if they are frozen.
func (f *faults) thaw() error {
	if f.unfreeze == nil {
		return nil
	}
	f.story.note(a, servicelog.Resumed)
	err := f.unfreeze()
	f.unfreeze = nil
	return err
}

// resume ends the faults and the holds of A, and of the held companion.
func (f *faults) resume() error {
	e := f.env
	e.api.Complete()
	err := f.thaw()
	if !e.copies.Runs(a) && e.inspector.Scan(a) == 0 { // the held calls of a dead copy count as never sent
		err = errors.Join(err, e.resetHeld(a))
	}
	e.traffic.Release(a)
	if name := f.story.heldCompanion; name != "" {
		e.traffic.Admit(name)
		e.traffic.Release(name)
	}
	return err
}

// retire kills A, which has not recovered from a fault.
func (f *faults) retire(why string) error {
	if fault := f.story.fault(); fault != move.Terminate && fault != move.Kill {
		f.story.remark(fmt.Sprintf("a replica had to be started again after a fault (%s): %s", fault, why))
	}
	return f.env.copies.Stop(a)
}

// retireIfEnded kills what is left of A, if a fault has ended A or has told it to shut down.
func (f *faults) retireIfEnded() error {
	fault := f.story.fault()
	p := f.env.inspector.Process(a)
	survived := f.env.copies.Runs(a) && fault != move.Terminate
	if p == nil || fault == "" || survived {
		return nil
	}
	return f.retire("it ended: " + p.Said.LastWords())
}
