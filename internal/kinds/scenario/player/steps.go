package player

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	stepTimeout = 10 * time.Second     // for an answer, unless the step sets a limit
	answerGrace = 5 * time.Second      // extra time for the answer to a waiting acquire
	tryInterval = 5 * time.Millisecond // between attempts of a client that cannot wait for a lock
)

// queued is an operation whose answer the scenario has not awaited yet.
type queued struct {
	step   scenarios.Step
	answer func(context.Context) (history.Event, error) // waits for the answer
}

// followSteps carries out the scenario's steps, one after another.
func (s *script) followSteps(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer s.trying.Wait()
	defer cancel()
	for _, step := range s.Scenario.Steps {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := s.step(ctx, step); err != nil {
			return fmt.Errorf("%s:%d: %w", s.Scenario.File, step.Line, err)
		}
	}
	return nil
}

func (s *script) step(ctx context.Context, step scenarios.Step) error {
	switch {
	case step.Fault != "":
		return s.injectStep(ctx, step)
	case step.Heal != "":
		f := s.injected[step.Heal]
		delete(s.injected, step.Heal)
		return s.Heal(ctx, f)
	case step.Await != "":
		c, ok := s.clients[step.Await]
		switch {
		case !ok && step.Await == scenarios.NewLeader:
			return s.awaitNewLeader(ctx)
		case !ok && step.Await == scenarios.OneHolder:
			s.nemesis.awaitOverlapEnd(s.Scenario.Key)
			return nil
		case !ok && s.injected[step.Await] != nil:
			return awaitHit(ctx, s.injected[step.Await])
		case !ok:
			return s.nemesis.awaitFault(ctx, step.Await)
		}
		return s.awaitQueued(ctx, c)
	default:
		return s.operate(ctx, step)
	}
}

// awaitQueued waits for the answer that a client owes, if any.
func (s *script) awaitQueued(ctx context.Context, c *scriptClient) error {
	q := c.queued
	c.queued = nil
	if q == nil {
		return nil
	}
	waiting, cancel := context.WithTimeout(ctx, s.patience(max(stepTimeout, q.step.Within.Of(s.Lease)+answerGrace)))
	defer cancel()
	answer, err := q.answer(waiting)
	return s.accept(ctx, c, q.step, answer, err)
}

// injectStep injects the fault of a step.
func (s *script) injectStep(ctx context.Context, step scenarios.Step) error {
	rng := rand.New(rand.NewPCG(uint64(s.Seed), uint64(step.Line)))
	var targets []string
	for _, role := range step.On {
		names, err := s.group(ctx, role, rng)
		if err != nil {
			return err
		}
		targets = append(targets, names...)
	}
	if slices.ContainsFunc(s.Scenario.Steps, func(other scenarios.Step) bool { return other.Await == scenarios.NewLeader }) {
		var err error
		if s.led, err = s.Leader(ctx); err != nil {
			return err
		}
	}
	f, err := s.disturb(ctx, step.Fault, step.With, targets)
	s.injected[step.Fault] = f
	return err
}

// awaitNewLeader waits until a server other than s.led reports that it is the leader. The
// old leader may still report the same.
func (s *script) awaitNewLeader(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, injectTimeout)
	defer cancel()
	for {
		_, err := s.Leader(ctx, s.led)
		if err == nil {
			return nil
		}
		if !sleep.For(ctx, tryInterval) {
			return record.Inconclusive(fmt.Errorf("no server replaced the leader %s within %v: %w", s.led, injectTimeout, err))
		}
	}
}

// hitTimeout limits the wait for a fault to hit a message. A connected client sends its
// request at once, so the message comes soon.
const hitTimeout = 3 * time.Second

// awaitHit waits until a fault of a step has hit a message.
func awaitHit(ctx context.Context, f *stage.Fault) error {
	hitter, ok := f.Fault.(nemesis.Hitter)
	if !ok {
		return fmt.Errorf("the fault %s does not hit messages, so a step cannot await it", f.Kind.Name)
	}
	ctx, cancel := context.WithTimeout(ctx, hitTimeout)
	defer cancel()
	for !hitter.Hit() {
		if !sleep.For(ctx, time.Millisecond) {
			return record.Inconclusive(fmt.Errorf(
				"the %s on %s hit no message within %v, so the scenario was not tested: does the client send its request at once?",
				f.Kind.Name, strings.Join(f.Targets, ", "), hitTimeout))
		}
	}
	return nil
}

// operate lets a client do one operation.
func (s *script) operate(ctx context.Context, step scenarios.Step) error {
	c := s.clients[step.Client]
	key := s.keyOf(step)
	if why := s.unableTo(c, step); why != "" {
		record.Note(s.Events, history.Event{F: history.Skip, Key: key, Error: fmt.Sprintf("%s %s: %s", step.Client, step.Do, why)})
		return nil
	}
	within := step.Within.Of(s.Lease)
	if within == 0 && step.Do != history.Acquire {
		within = stepTimeout
	}
	if err := s.awaitQueued(ctx, c); err != nil {
		return err
	}
	request := client.Request{F: step.Do, Key: key}
	switch step.Do {
	case history.Acquire:
		switch {
		case within == 0:
		case !step.Queue:
			answer, err := s.acquireByTries(ctx, c, key, within)
			return s.accept(ctx, c, step, answer, err)
		case c.Can(client.CanWait):
			request.Wait = within.Milliseconds()
		default:
			c.queued = s.queueTries(ctx, c, step, within)
			return nil
		}
		within += answerGrace
	case history.Write:
		request.Value = cmp.Or(step.Value, c.newValue())
	}
	p, err := s.invoke(ctx, c, request)
	if err != nil {
		return s.accept(ctx, c, step, history.Event{}, err)
	}
	if step.Queue {
		c.queued = &queued{step, p.Wait}
		return nil
	}
	answer, err := awaitAnswer(ctx, p, s.patience(within))
	if step.MayFail && errors.Is(err, client.ErrUnanswered) { // it may wait for a fault to heal
		c.queued = &queued{step, p.Wait}
	}
	return s.accept(ctx, c, step, answer, err)
}

// keyOf returns the name of the lock that a step uses.
func (s *script) keyOf(step scenarios.Step) string { return cmp.Or(step.Key, s.Scenario.Key) }

// unableTo returns why a client must skip a step, or "". An operation without a grant would
// violate properties because of the scenario, not because of the lock.
func (s *script) unableTo(c *scriptClient, step scenarios.Step) string {
	grants, granted := c.grants[s.keyOf(step)]
	switch step.Do {
	case history.Write, history.Renew:
		granted = grants > 0
		fallthrough
	case history.Release: // a client may release a lock twice
		if !granted {
			return "it was not granted the lock"
		}
	}
	switch {
	case step.Do == history.Renew && !c.Can(client.CanRenew):
		return "it cannot renew"
	case step.Do == history.Check && !c.Can(client.CanCheck):
		return "it cannot check"
	}
	return ""
}

// acquireByTries lets a client try to acquire the lock until it is granted, or until the
// time is over. A client that can wait needs a second try only if something else goes
// wrong, such as a broken connection. Each try is a separate operation.
func (s *script) acquireByTries(ctx context.Context, c *scriptClient, key string, within time.Duration) (history.Event, error) {
	end := time.Now().Add(within)
	request := client.Request{F: history.Acquire, Key: key}
	for {
		grace := stepTimeout
		if c.Can(client.CanWait) {
			wait := max(time.Until(end), 0)
			request.Wait = wait.Milliseconds()
			grace = wait + answerGrace
		}
		p, err := s.invoke(ctx, c, request)
		if err != nil {
			return history.Event{}, err
		}
		answer, err := awaitAnswer(ctx, p, s.patience(grace))
		// A client that waited gives up slightly before its time is over.
		if err != nil || answer.Type == history.OK || time.Until(end) < 2*tryInterval || !sleep.For(ctx, tryInterval) {
			return answer, err
		}
	}
}

// queueTries lets a client that cannot wait for a lock retry its acquire while the
// scenario's next steps run.
func (s *script) queueTries(ctx context.Context, c *scriptClient, step scenarios.Step, within time.Duration) *queued {
	var answer history.Event
	var err error
	ended := make(chan struct{})
	s.trying.Go(func() {
		defer close(ended)
		answer, err = s.acquireByTries(ctx, c, s.keyOf(step), within)
	})
	return &queued{step, func(ctx context.Context) (history.Event, error) {
		select {
		case <-ended:
			return answer, err
		case <-ctx.Done():
			return history.Event{}, client.ErrUnanswered
		}
	}}
}

// patience returns how long to wait for an answer. Faults at messages may delay an answer that
// would otherwise arrive within the given time.
func (s *script) patience(within time.Duration) time.Duration {
	return within + time.Duration(len(s.Scenario.Messages))*stage.MessageFaultDuration(s.Lease)
}

func awaitAnswer(ctx context.Context, p *client.Pending, within time.Duration) (history.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	return p.Wait(ctx)
}

// accept handles the answer to an operation, or the error err if there was none. It returns
// an error if the scenario cannot continue. Without a grant after an acquire, the run would
// not test what the scenario is about. Other operations may have any result, because the
// run exists to observe it.
func (s *script) accept(ctx context.Context, c *scriptClient, step scenarios.Step, answer history.Event, err error) error {
	if ctx.Err() == nil && c.Ended(err) {
		if step.MayFail || c.Can(client.CanExit) {
			return nil
		}
		return record.Inconclusive(fmt.Errorf("%s ended before it answered the %s", c.Name(), step.Do))
	}
	if err != nil && (ctx.Err() != nil || !errors.Is(err, client.ErrUnanswered)) {
		return fmt.Errorf("%s %s: %w", c.Name(), step.Do, err)
	}
	key, done := s.keyOf(step), err == nil && answer.Type == history.OK
	switch {
	case step.Do == history.Acquire && done:
		c.grants[key]++
	case step.Do == history.Acquire && c.grants[key] > 0:
		c.grants[key] = 0 // its own earlier grant may stand in the way, so it must still release that
	case step.Do == history.Acquire:
		delete(c.grants, key)
	case step.Do == history.Release:
		c.grants[key] = max(0, c.grants[key]-1)
	}
	switch {
	case step.Refused && done:
		return record.Inconclusive(fmt.Errorf("%s's %s succeeded, but should have been refused", c.Name(), step.Do))
	case step.Refused, step.MayFail:
		return nil
	case err != nil:
		return record.Inconclusive(fmt.Errorf("%s did not answer the %s in time", c.Name(), step.Do))
	case step.Do == history.Acquire && !done && s.keeper(c, key) != "":
		record.Remark(s.Events, fmt.Sprintf("%s was not granted the lock: %s kept it, which is allowed because its grants have no lease", c.Name(), s.keeper(c, key)))
		return nil
	case step.Do == history.Acquire && !done:
		return record.Inconclusive(fmt.Errorf("%s was not granted the lock (%s), so the scenario was not tested", c.Name(), answer.Error))
	}
	return nil
}

// keeper returns another client that may keep a lock as long as it lives, or "" if there is
// none. Such a client was granted the lock, or does not know whether it was, and its grants
// have no lease.
func (s *script) keeper(other *scriptClient, key string) string {
	for _, name := range s.Scenario.Clients {
		c := s.clients[name]
		asked := c.queued != nil && c.queued.step.Do == history.Acquire && s.keyOf(c.queued.step) == key
		if c != other && (c.grants[key] > 0 || asked) && !c.Can(client.CanLease) {
			return name
		}
	}
	return ""
}

// disturb injects a fault as a scenario describes it.
func (s *Setting) disturb(ctx context.Context, kind string, with map[string]string, on []string) (*stage.Fault, error) {
	params, err := s.resolveParams(ctx, with)
	if err != nil {
		return nil, err
	}
	return s.Inject(ctx, kind, params, on)
}

// invoke starts an operation after the faults that must precede it are in effect.
func (s *script) invoke(ctx context.Context, c *scriptClient, r client.Request) (*client.Pending, error) {
	s.nemesis.before(c.Name(), r.F)
	return c.Invoke(ctx, r)
}

// newValue returns a value that no client has written before, so that writes can be
// told apart.
func (c *scriptClient) newValue() string {
	c.writes++
	return fmt.Sprintf("%s-%d", c.Name(), c.writes)
}
