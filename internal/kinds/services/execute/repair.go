package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/requests"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file plays stories with a repair in place. The model learns nothing from them, and no observer sees them.

// Refutation is an error which shows that a repair does not work. It is a clause. Any other error of a trial leaves that open.
type Refutation string

func (r Refutation) Error() string { return string(r) }

var (
	errCannotTry = errors.New("the servers of the finding are gone")
	errNoMatch   = errors.New("the statement did not come again")
)

// patienceWithPatch limits the wait for the end of a transaction that a repair has begun. Its copy may be dead.
const patienceWithPatch = 2 * time.Second

// PlayRepaired plays a story of the current round with a repair, and returns its log.
func (x *Executor) PlayRepaired(ctx context.Context, repair race.Repair, pace Pace, moves []scenarios.Move) (*servicelog.Log, error) {
	log, err := x.engine.playRepaired(ctx, repair, pace, moves)
	return log, x.engine.hideSecrets(err)
}

func (n *engine) playRepaired(ctx context.Context, repair race.Repair, pace Pace, moves []scenarios.Move) (*servicelog.Log, error) {
	if !n.canPlay() {
		return nil, errCannotTry
	}
	s := newStory(n.env, n.tools, pace, moves)
	s.isTrial = true
	defer n.keepHopes()()
	if err := n.driver.begin(ctx, s); err != nil {
		return nil, err
	}
	matches, err := n.withRepair(ctx, repair, func() error { return n.run(ctx, s) })
	if err != nil {
		return nil, err
	}
	if repair.Rules != nil && matches == 0 {
		return nil, errNoMatch
	}
	judgement, err := n.env.oracle.Judge(&s.observed)
	return judgement.Log, err
}

// keepHopes returns a function that forgets the hangs since this call. A hang in a trial must not shorten later waits.
func (n *engine) keepHopes() (restore func()) {
	known := maps.Clone(n.tools.hopeless)
	return func() { n.tools.hopeless = known }
}

// withRepair calls work while a repair is in place. It returns how many statements the repair has changed.
func (n *engine) withRepair(ctx context.Context, repair race.Repair, work func() error) (matches int, err error) {
	e := n.env
	if repair.Index != nil {
		drop, err := e.database.AddIndex(ctx, *repair.Index)
		if errors.Is(err, contents.ErrDuplicates) {
			return 0, Refutation("the tests leave rows that it refuses")
		}
		if err != nil {
			return 0, fmt.Errorf("it could not be created: %w", err)
		}
		defer n.dropIndex(context.WithoutCancel(ctx), drop)
	}
	e.traffic.Patcher.Apply(repair.Rules)
	err = work()
	patient, cancel := context.WithTimeout(ctx, patienceWithPatch)
	defer cancel()
	report := e.traffic.Patcher.Remove(patient)
	if report.Obstacle != "" {
		err = errors.New(report.Obstacle)
	}
	return report.Matches, cmp.Or(context.Cause(ctx), err)
}

// awaitAnswers waits until hasAnswers holds, but no longer than limit. It reports whether hasAnswers holds.
// A deadlock ends the wait only if a repair is in place, because the program itself may have a timeout that resolves it.
func (e *env) awaitAnswers(ctx context.Context, limit time.Duration, hasAnswers func() bool) bool {
	span := 2 * time.Second // PostgreSQL resolves the deadlocks that it sees after one second
	for _, r := range e.model.Requests {
		span += 2 * r.Pause
	}
	isRepairDeadlocked := func() bool { return e.traffic.Patcher.HasRules() && e.watch.IsDeadlocked(ctx, span) }
	e.watch.Await(ctx, limit, func() bool { return hasAnswers() || isRepairDeadlocked() })
	return hasAnswers()
}

// dropIndex gives up the servers if the index stays, because the index would change the verdicts of later stories.
func (n *engine) dropIndex(ctx context.Context, drop func(context.Context) error) {
	e := n.env
	err := drop(ctx)
	if errors.Is(err, contents.ErrLocked) { // a copy has left a transaction open
		err = errors.Join(e.copies.Stop(e.copies.Names()...), drop(ctx))
	}
	n.modelLost = n.modelLost || err != nil
}

// endPatchedRequest ends the transaction that a repair may have begun for a request. Only an answered request commits.
func (e *env) endPatchedRequest(ctx context.Context, name string, result requests.Result) {
	patient, cancel := context.WithTimeout(context.WithoutCancel(ctx), patienceWithPatch)
	defer cancel()
	e.traffic.Patcher.EndRequest(patient, name, !result.Reply.Lost)
}
