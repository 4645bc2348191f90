package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// makeMoves makes the moves of a story, until one of them fails or the story has left its plan.
func makeMoves(ctx context.Context, d driver, s *story) error {
	if !s.env.rules.findsWork { // a worker or a scheduler prepares the outage when it gets its work
		if err := s.faults.prepareOutage(ctx); err != nil {
			return err
		}
	}
	for _, m := range s.moves {
		if s.observed.Missed != "" || ctx.Err() != nil {
			break
		}
		if err := makeMove(ctx, d, s, m); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func makeMove(ctx context.Context, d driver, s *story, m scenarios.Move) error {
	name, i := move.Parse(m)
	canBegin := name == move.Work || name == move.Alone || name == move.Gather
	if canBegin || len(s.attempts) > 0 {
		if made, err := d.move(ctx, s, m); made {
			return err
		}
	}
	if err := checkMove(s, m); err != nil {
		return err
	}
	to := cmp.Or(m.Client, a)
	switch name {
	case move.Request:
		return sendRequest(ctx, s, i, to, m.At.Message())
	case move.Gather:
		return gather(ctx, s, i, to)
	case move.Retry:
		return retryLast(ctx, s, to)
	case move.Resume:
		return resumeFirst(ctx, s)
	case move.Collide:
		return collide(ctx, s)
	case move.Finish:
		return finishRequests(ctx, s)
	}
	return s.faults.inject(ctx, m)
}

// checkMove returns an error for a move that does not fit the test. A user may have edited the story.
func checkMove(s *story, m scenarios.Move) error {
	name, i := move.Parse(m)
	sends := name == move.Request || name == move.Gather
	hasRequest := len(s.attempts) > 0
	if sends {
		hasRequest = 0 <= i && i < len(s.env.sender.List())
	}
	switch {
	case !hasRequest:
		return fmt.Errorf("the move %s has no request: a story begins with a move such as %s-1", m.Name, move.Request)
	case m.Client != "" && !slices.Contains(s.env.copies.Names(), m.Client):
		return fmt.Errorf("the move %s names %s, which takes no part in this test", m.Name, m.Client)
	case sends && !hasRoomFor(s, i):
		return fmt.Errorf("the move %s is one too many: a story has two different requests, or up to %d equal ones", m.Name, learn.Burst)
	}
	return nil
}

func unknownMove(e *env, m scenarios.Move) error {
	return fmt.Errorf("a %s has no move %q", e.config.Kind, m.Name)
}

// hasRoomFor reports whether a move may add request i. After two different requests, the third place is reserved for a retry.
func hasRoomFor(s *story, i int) bool {
	return s.hasSerialRun(i) && (len(s.attempts) < 2 || s.attempts[0].Index == s.attempts[1].Index)
}

// holdAt returns the rule that holds back one message.
func holdAt(place scenarios.Message) traffic.Rule {
	isReply := place.From != ""
	return func(c *traffic.Call, reply bool) bool {
		isTheCall := c.Server == place.Server() && c.Command == place.Command && c.Number == place.Number
		return isTheCall && reply == isReply
	}
}

func holdEveryCall(_ *traffic.Call, reply bool) bool { return !reply }

// holdRepeatsOf returns the rule that holds back each call with the statement of poll.
func holdRepeatsOf(poll *servicelog.Call) traffic.Rule {
	return func(c *traffic.Call, reply bool) bool { return !reply && c.Repeats(poll) }
}

// addAttempt sends request i without waiting. A retry keeps the generated values of the first attempt, such as its idempotency key.
func addAttempt(ctx context.Context, s *story, i int, to string) *attempt {
	r := s.env.sender.List()[i].Pinned()
	if s.isRetry(i, s.env.traffic.Now()) {
		r = s.first().sent
	}
	x := s.tools.client.start(ctx, i, r, to)
	s.attempts = append(s.attempts, x)
	return x
}

// sendRequest sends request i, and holds the copy holder back at place unless that is the zero value.
// The request goes to holder, or to A if holder is a companion.
func sendRequest(ctx context.Context, s *story, i int, holder string, place scenarios.Message) error {
	e := s.env
	to := holder
	if servicelog.IsCompanion(holder) {
		s.heldCompanion = holder
		to = a
	}
	isSerial := s.fault() == "" && len(s.attempts) > 0 && s.last().Ended != 0
	if isSerial && e.model.Memory.Split { // the serial runs of such a program use only A
		to = a
	}
	holds := place != scenarios.Message{}
	if holds {
		e.traffic.Hold(holder, holdAt(place))
	}
	x := addAttempt(ctx, s, i, to)
	if err := follow(ctx, s, x, holds); err != nil {
		return err
	}
	if holds && !e.watch.Holds(holder) {
		if err := reachHoldInWork(ctx, s, holder, place); err != nil {
			return err
		}
	}
	if x.hasEnded() && x.Failure != "" && len(e.callsOf(x)) == 0 {
		return learn.Inconclusive("%s ended before it reached a server: %s. "+
			"If two replicas need the same port or file, give each its own with {port1}, {dir} and {copy}", x.Copy, x.Failure)
	}
	return nil
}

// reachHoldInWork lets the queued work of the last request run until holder is held back. It returns an error if that never happens.
func reachHoldInWork(ctx context.Context, s *story, holder string, place scenarios.Message) error {
	e := s.env
	if holder != b && s.last().hasEnded() && e.model.Requests[s.last().Index].Work != nil {
		s.holdsWork = true
		err := s.tools.backlog.drain(ctx, drainOptions{
			firstTimer: a,
			enough:     func() (bool, error) { return e.watch.Holds(holder), nil },
			settle: func() error {
				e.watch.SettleOrHold(ctx, s.tools.backlog.quiet(), holder)
				return nil
			},
		})
		if err != nil {
			return err
		}
	}
	if !e.watch.Holds(holder) {
		return oracle.Missed("%s did not send %s", holder, place.Command)
	}
	return nil
}

// follow waits until an attempt is finished, or waits for another. With untilHeld, a hold ends the wait too.
func follow(ctx context.Context, s *story, x *attempt, untilHeld bool) error {
	e := s.env
	until := watch.Answered
	if untilHeld {
		until |= watch.Held
	}
	if len(s.attempts) > 1 {
		until |= watch.Waiting
	}
	_, err := e.watch.Follow(ctx, watched(s, x), until, e.model.Bound())
	if err != nil || !x.hasEnded() || !e.model.Late.Lingers {
		return err
	}
	if untilHeld { // the hold may be at a call that follows the answer
		_, err := e.watch.Follow(ctx, watched(s, x), watch.Held|watch.Waiting, e.model.Bound())
		return err
	}
	s.tools.client.awaitLateWork(ctx, x)
	return nil
}

func watched(s *story, x *attempt) watch.Request {
	const longestBackoff = 10 * second
	r := watch.Request{To: x.Copy, Sent: x.Sent, Usual: s.env.model.Requests[x.Index], Ended: x.hasEnded}
	if x == s.first() {
		r.Via = s.heldCompanion
	}
	if !s.env.rules.startsProcess {
		r.Arrived = x.arrived.Load
	}
	if s.incidents().Had(move.Restart, move.Failover) {
		r.Backoff = longestBackoff
	}
	return r
}

func retryLast(ctx context.Context, s *story, to string) error {
	last := s.last()
	if !last.hasEnded() || last.succeeded() || !hasRoomFor(s, last.Index) {
		return nil
	}
	mustReconnect := s.faults.outage != nil && !s.env.rules.startsProcess
	failedTwice := len(s.attempts) > 2 && last.Outcome == servicelog.Unknown
	if mustReconnect && (failedTwice || !s.env.copies.Runs(to)) {
		sleep.For(ctx, second) // a Sentinel may name the old primary for two more seconds, and a story has only a few retries
		if err := s.tools.launcher.launch(ctx, to); err != nil {
			return err
		}
	}
	return sendRequest(ctx, s, last.Index, to, scenarios.Message{})
}

func resumeFirst(ctx context.Context, s *story) error {
	if err := s.faults.resume(); err != nil {
		return err
	}
	if s.holdsWork {
		s.env.watch.Settle(ctx, s.tools.backlog.quiet())
	}
	return follow(ctx, s, s.first(), false)
}

// overlap is how long each write of a burst lasts, so that the writes do overlap. Requests with many calls get less.
const overlap = 15 * time.Millisecond

// gather adds request i to a burst, and holds back its first call. All held calls are released together after the last move.
func gather(ctx context.Context, s *story, i int, to string) error {
	e := s.env
	if !s.isBurst {
		s.isBurst = true
		perCall := second / time.Duration(1+len(e.model.Requests[i].Steps))
		if err := e.database.Prolong(ctx, min(overlap, perCall)); err != nil {
			return err
		}
	}
	e.traffic.Hold(to, holdEveryCall)
	addAttempt(ctx, s, i, to)
	return nil
}

// collide lets both copies go on at once. Neither write can commit until the other has had time to begin.
func collide(ctx context.Context, s *story) error {
	const together = 250 * time.Millisecond
	e := s.env
	if err := e.database.Prolong(ctx, together); err != nil {
		return err
	}
	err := s.faults.resume()
	e.traffic.Release(b)
	e.watch.Settle(ctx, moment)
	return errors.Join(err, e.database.Prolong(ctx, 0))
}
