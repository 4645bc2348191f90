package player

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage/tracker"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	injectTimeout  = 15 * time.Second      // limit for injecting and proving a fault
	leaderInterval = 20 * time.Millisecond // interval for checking who leads
)

// schedule carries out a scenario's nemesis while the clients work. For each entry, it
// waits for the entry's moment, finds the targets, injects the fault and heals it.
type schedule struct {
	Setting
	ctx    context.Context // ends with the clients' work
	cancel context.CancelFunc
	busy   sync.WaitGroup // entries in progress
	// settled has a channel for each entry. It is closed once the entry's fault has
	// been injected, or never will be.
	settled []chan struct{}

	mu       sync.Mutex
	over     bool
	tracker  tracker.Tracker
	changed  chan struct{} // closed and replaced when the tracker has handled a client's event
	waiting  map[int]*trigger
	gates    map[string][]chan struct{} // for each client, the channels in settled that it must wait for
	acquires map[string]chan struct{}   // for each client, closed when an acquire whose answers are counted has ended
	counting []*proxy.Tally             // constant once the schedule has begun
	ending   []chan string              // for each entry, the processes whose events may end its fault; nil until that is injected
	faulty   map[[2]string]bool         // whether a fault is in effect, by kind and node
	skipped  []string                   // entries that were not injected, and why
	failed   []error                    // faults that could not be proved to take effect
}

// startSchedule starts watching events and waiting for the entries' moments.
func startSchedule(ctx context.Context, in Setting) *schedule {
	s := &schedule{
		Setting: in, waiting: map[int]*trigger{}, changed: make(chan struct{}),
		gates: map[string][]chan struct{}{}, acquires: map[string]chan struct{}{}, faulty: map[[2]string]bool{},
		ending: make([]chan string, len(in.Scenario.Nemesis)),
	}
	s.ctx, s.cancel = context.WithCancel(ctx)
	for n, i := range s.Scenario.Nemesis {
		s.settled = append(s.settled, make(chan struct{}))
		if i.When == "" {
			continue
		}
		t := newTrigger(i)
		if i.Answers > 0 {
			var err error
			if t.answers, err = s.prepareAnswers(i); err != nil {
				s.skip(i, err.Error())
				close(s.settled[n])
				continue
			}
		}
		s.waiting[n] = t
	}
	s.Events.Watch(s.observe)
	for n, i := range s.Scenario.Nemesis {
		if i.When == "" {
			s.busy.Go(func() { s.carryOut(n, i.At.Of(s.Lease), cue{}) })
		}
	}
	if slices.ContainsFunc(s.Scenario.Nemesis, func(i scenarios.Injection) bool { return i.When == "leader" }) {
		s.busy.Go(s.watchLeader)
	}
	return s
}

// observe handles an event. The recorder calls it.
func (s *schedule) observe(e history.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tracker.Observe(e)
	if s.over || e.Process == history.Resource {
		return
	}
	for n, ending := range s.ending {
		if ends(s.Scenario.Nemesis[n].Until, e) {
			select {
			case ending <- e.Process:
			default: // the fault is not injected yet, or the receiver still has earlier events to handle
			}
		}
	}
	if e.Process != history.Nemesis && e.Process != history.Harness {
		close(s.changed)
		s.changed = make(chan struct{})
	}
	if e.F == history.Acquire && e.Type != history.Invoke {
		s.acquireEnded(e.Process)
	}
	for n, t := range s.waiting {
		if !t.fires(e) {
			continue
		}
		q := cue{client: e.Process}
		if t.answers != nil {
			q = s.acquireBegan(t, e)
		}
		// A client can be made to wait after an answer, before its next operation.
		s.begin(n, q, e.Process != history.Harness && e.Type == history.OK)
	}
}

// begin starts a waiting entry. If canWait is set and the entry has no delay, the client of
// the cue waits until the fault is in effect. The caller must hold mu.
func (s *schedule) begin(n int, q cue, canWait bool) {
	delete(s.waiting, n)
	delay := s.Scenario.Nemesis[n].After.Of(s.Lease)
	if canWait && delay == 0 {
		s.gates[q.client] = append(s.gates[q.client], s.settled[n])
	}
	s.busy.Go(func() { s.carryOut(n, delay, q) })
}

// before must be called before a client starts an operation. It returns when all faults
// that this operation or the client's last event triggered are in effect.
func (s *schedule) before(client, operation string) {
	s.mu.Lock()
	for n, t := range s.waiting {
		if t.firesBefore(client, operation) {
			s.begin(n, cue{client: client}, true)
		}
	}
	gates := s.gates[client]
	delete(s.gates, client)
	s.mu.Unlock()
	for _, g := range gates {
		<-g // this waits at most for injectTimeout
	}
}

// carryOut injects the fault of the nth entry after a delay, and heals it when it must end.
func (s *schedule) carryOut(n int, delay time.Duration, q cue) {
	i := s.Scenario.Nemesis[n]
	settle := sync.OnceFunc(func() { close(s.settled[n]) })
	defer settle()
	if err := s.awaitAnswers(q); err != nil {
		s.skip(i, err.Error())
		return
	}
	if !sleep.For(s.ctx, delay) {
		s.skip(i, "the clients' work ended first")
		return
	}
	rng := rand.New(rand.NewPCG(uint64(s.Seed), uint64(n)))
	targets, err := s.resolveTargets(i, q.client, rng)
	if err != nil {
		s.skip(i, err.Error())
		return
	}
	if targets = s.reserve(i.Fault, targets); len(targets) == 0 {
		record.Remark(s.Events, fmt.Sprintf("not injected: %s on %s: the same fault was already in effect on its targets", i.Fault, strings.Join(i.On, ", ")))
		return
	}
	defer s.free(i.Fault, targets)
	ending := make(chan string, 64)
	s.mu.Lock()
	s.ending[n] = ending
	s.mu.Unlock()
	// Injection and healing continue even if the clients' work ends, because a
	// half-injected fault must be healed too.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), injectTimeout)
	defer cancel()
	f, err := s.disturb(ctx, i.Fault, i.With, targets)
	err = errors.Join(err, q.releaseAnswers())
	if err != nil {
		s.fail(err)
	}
	settle()
	if err == nil {
		s.awaitEnd(i, targets, ending)
	}
	if f == nil {
		return
	}
	ctx, cancel = context.WithTimeout(context.WithoutCancel(s.ctx), injectTimeout)
	defer cancel()
	if err := s.Heal(ctx, f); err != nil {
		s.fail(err)
	}
}

// awaitFault waits until every entry with this kind of fault has injected it. If an entry
// failed, outcome reports the failure.
func (s *schedule) awaitFault(ctx context.Context, kind string) error {
	ctx, cancel := context.WithTimeout(ctx, injectTimeout)
	defer cancel()
	for n, i := range s.Scenario.Nemesis {
		if i.Fault != kind {
			continue
		}
		select {
		case <-s.settled[n]:
		case <-ctx.Done():
			return record.Inconclusive(fmt.Errorf("the nemesis did not inject the fault %s in time", kind))
		}
	}
	return nil
}

func (s *schedule) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed = append(s.failed, err)
}

// awaitEnd waits until the fault of an entry must end: its time is over, the clients' work
// has ended, or another process caused the event that ends it. Events of the targets do not
// end it.
func (s *schedule) awaitEnd(i scenarios.Injection, targets []string, ended <-chan string) {
	var limit <-chan time.Time
	if d := i.For.Of(s.Lease); d > 0 {
		limit = time.After(d)
	}
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-limit:
			return
		case process := <-ended:
			if !slices.Contains(targets, process) {
				return
			}
		}
	}
}

// skip records why an entry was not injected.
func (s *schedule) skip(i scenarios.Injection, why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.skipped = append(s.skipped, fmt.Sprintf("%s on %s: %s", i.Fault, strings.Join(i.On, ", "), why))
}

// reserve returns the targets on which no fault of this kind is in effect, and reserves
// them until free is called. Two faults of one kind on a target, such as two pauses, would
// end together.
func (s *schedule) reserve(kind string, targets []string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var reserved []string
	for _, name := range targets {
		if k := [2]string{kind, s.NodeOf(name)}; !s.faulty[k] {
			s.faulty[k] = true
			reserved = append(reserved, name)
		}
	}
	return reserved
}

func (s *schedule) free(kind string, targets []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range targets {
		delete(s.faulty, [2]string{kind, s.NodeOf(name)})
	}
}

// resolveTargets returns the clients and servers that an entry targets now. trigger is the
// client whose event started the entry, or "".
func (s *schedule) resolveTargets(i scenarios.Injection, trigger string, rng *rand.Rand) ([]string, error) {
	var targets []string
	for _, role := range i.On {
		found, err := s.resolveRole(role, trigger, rng)
		if err != nil {
			return nil, err
		}
		for _, name := range found {
			if !slices.Contains(targets, name) {
				targets = append(targets, name)
			}
		}
	}
	if len(targets) == 0 {
		return nil, errors.New("there is no such target")
	}
	return targets, nil
}

// resolveRole returns the clients and servers with a role. If the role is holder or waiter,
// it waits until a client has that role.
func (s *schedule) resolveRole(role, trigger string, rng *rand.Rand) ([]string, error) {
	switch role {
	case "holder":
		return s.await(func(t *tracker.Tracker) string { return t.Holder(trigger) })
	case "waiter":
		return s.await(func(t *tracker.Tracker) string {
			var waiters []string
			for _, name := range s.Scenario.Clients {
				if t.Waiting[name] != "" && t.Holder(name) != name {
					waiters = append(waiters, name)
				}
			}
			if len(waiters) == 0 {
				return ""
			}
			return waiters[rng.IntN(len(waiters))]
		})
	}
	return s.group(s.ctx, role, rng)
}

// await waits until find returns a name.
func (s *schedule) await(find func(*tracker.Tracker) string) ([]string, error) {
	for {
		s.mu.Lock()
		name := find(&s.tracker)
		changed := s.changed
		s.mu.Unlock()
		if name != "" {
			return []string{name}, nil
		}
		select {
		case <-changed:
		case <-s.ctx.Done():
			return nil, errors.New("no client had that role before the clients' work ended")
		}
	}
}

// awaitOverlapEnd waits until at most one client believes that it holds a lock, or until a lease
// has passed.
func (s *schedule) awaitOverlapEnd(key string) {
	limit := s.Events.Now() + int64(s.Lease)
	for {
		s.mu.Lock()
		end, changed := min(limit, s.tracker.OverlapsUntil(key)), s.changed
		s.mu.Unlock()
		select {
		case <-changed:
		case <-time.After(time.Duration(end - s.Events.Now())):
			return
		case <-s.ctx.Done():
			return
		}
	}
}

// watchLeader records changes of the leader.
func (s *schedule) watchLeader() {
	last := ""
	for sleep.For(s.ctx, leaderInterval) {
		leader, err := s.Leader(s.ctx)
		if err != nil || leader == last {
			continue // an election is going on
		}
		if last != "" {
			record.Note(s.Events, history.Event{F: leaderEvent, Value: record.Encode(map[string]string{"from": last, "to": leader})})
		}
		last = leader
	}
}

// end heals all faults and returns when they are healed. Afterwards, no entry begins.
func (s *schedule) end() {
	s.cancel()
	s.mu.Lock()
	s.over = true
	missed := s.waiting
	s.waiting = nil
	s.mu.Unlock()
	for n := range missed {
		i := s.Scenario.Nemesis[n]
		s.skip(i, fmt.Sprintf("its trigger (%s) did not occur %d times", i.When, i.Nth))
	}
	s.busy.Wait()
	for _, a := range s.counting {
		if err := a.End(); err != nil {
			s.fail(err)
		}
	}
}

// outcome records which entries were skipped. It returns an inconclusive error if a fault could
// not be proved. The schedule must have ended.
func (s *schedule) outcome() error {
	slices.Sort(s.skipped)
	for _, entry := range s.skipped {
		record.Note(s.Events, history.Event{F: record.MissedEvent, Error: entry})
	}
	if err := errors.Join(s.failed...); err != nil {
		return record.Inconclusive(err)
	}
	return nil
}
