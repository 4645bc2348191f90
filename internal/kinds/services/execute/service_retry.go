package execute

import (
	"context"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// fewestTries is enough tries for a pool to notice its dead connections.
const fewestTries = 4

func hasTriedEnough(tries int, waited, patience time.Duration) bool {
	return (tries >= fewestTries || waited > longestDelay) && waited > patience
}

// retrier acts as the client whose request a fault has interrupted.
type retrier struct {
	env      *env
	story    *story
	leftover oracle.Leftover
	latest   *attempt
	wasVain  bool      // the latest attempt was a retry that changed no data
	began    time.Time // the start of the retries, moved forward by the time spent on the invariant
}

// retryInterrupted sends the interrupted request to B, on the data as it is. It goes on until the outcome is right,
// or until the time for recovery, which includes the lease, has passed. The story is stuck if every retry fails.
func retryInterrupted(ctx context.Context, s *story) error {
	r := &retrier{env: s.env, story: s, leftover: s.env.oracle.Leftover(&s.observed), latest: s.first(), began: time.Now()}
	if last := s.last(); s.isRetry(last.Index, last.Sent) { // the moves have sent the first retry
		r.latest = last
	}
	var waited time.Duration // until the start of the latest attempt
	for tries := 0; ; tries++ {
		recovered, err := r.hasRecovered(ctx)
		switch {
		case err != nil:
			return err
		case recovered && r.leftover.StampedLock && r.leftover.Lease == 0:
			return requireKnownLease(s, time.Since(r.began))
		case recovered:
			return nil
		case hasTriedEnough(tries, waited, r.patience()):
			return r.giveUp(ctx, waited)
		}
		if !sleep.For(ctx, min(waited/2, second/2)) {
			return context.Cause(ctx)
		}
		waited = time.Since(r.began)
		if err := r.retry(ctx); err != nil {
			return err
		}
	}
}

func (r *retrier) endsLikeSerialRun() bool {
	s := r.story
	// Allow the service to refuse a duplicate. The model lacks that refusal, as no serial run repeats a generated idempotency key.
	mayBeDuplicate := r.latest.Outcome == servicelog.Refused && r.latest.sent.HasOwnValues()
	switch {
	case r.latest.succeeded():
		return s.log.Explained()
	case r.latest == s.first():
		return false
	case mayBeDuplicate && s.log.TookPlace(0):
		return true
	}
	return s.log.TookPlace(len(s.attempts) - 1)
}

func (r *retrier) hasRecovered(ctx context.Context) (bool, error) {
	if !r.endsLikeSerialRun() {
		return false, nil
	}
	asked := time.Now()
	err := r.story.checkInvariant(ctx)
	r.began = r.began.Add(time.Since(asked))
	return !r.story.breaksInvariant(), err
}

// retry sends the request again unless it has succeeded, and reads the data. It first ends the leases that a server would end.
func (r *retrier) retry(ctx context.Context) (err error) {
	e := r.env
	s := r.story
	if r.latest.succeeded() {
		return s.observe(ctx)
	}
	wasDenied := e.callsOf(r.latest).WasDenied()
	isUnreleased := e.model.Unreleased(s.observed.Calls)
	isLease := func(c contents.Change) bool { return e.model.Filter.Expiring(c) || (wasDenied && isUnreleased(c)) }
	if err := e.data.Undo(ctx, isLease); err != nil {
		return err
	}
	i := r.latest.Index
	if r.latest, err = s.tools.client.send(ctx, i, s.first().sent, b, hangLimit(s)); err != nil {
		return err
	}
	r.latest.Later = true
	r.latest.Ended = e.traffic.Now()
	if r.wasVain || !s.hasSerialRun(i) { // serial runs have only a few requests, so this attempt replaces the last one
		s.attempts = s.attempts[:len(s.attempts)-1]
	}
	s.attempts = append(s.attempts, r.latest)
	before := s.log.Rows
	err = s.observe(ctx)
	r.wasVain = servicelog.Compare(before, s.log.Rows) == nil
	return err
}

func (r *retrier) giveUp(ctx context.Context, waited time.Duration) error {
	s := r.story
	if r.leftover.Lease > r.env.model.LongestLease() {
		return leaseTooLong(r.leftover.Lease)
	}
	s.tools.hopeless[r.leftover.Name] = true
	if r.isLockedOut() {
		s.observed.Stuck = "the retry of the interrupted request still gets " + r.env.describe(r.latest)
		if waited > second {
			s.observed.Stuck = fmt.Sprintf("after %v, %s", waited.Round(time.Second), s.observed.Stuck)
		}
	}
	return s.checkInvariantAfterWork(ctx)
}

func (r *retrier) isLockedOut() bool {
	s := r.story
	mayLackPrimary := s.faults.outage != nil && r.latest.Outcome == servicelog.Unknown // a client may miss the new primary
	if r.latest.succeeded() || mayLackPrimary {
		return false
	}
	failsOnGoodData := s.log.Explained() && !r.endsLikeSerialRun()
	return failsOnGoodData || !s.log.IsUsual(r.latest.Request.Request)
}

// patience returns how long the program gets to recover.
func (r *retrier) patience() time.Duration {
	e := r.env
	if r.leftover.Lease > e.model.LongestLease() || r.story.tools.hopeless[r.leftover.Name] {
		return lateWork
	}
	return r.leftover.RecoveryTime(e.config, r.latest.succeeded()) + second + 2*e.model.Late.Quiet
}
