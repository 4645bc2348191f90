// Package oracle tests the checkers from outside. It simulates histories whose truth
// it knows, and decides small histories by trying everything that may have happened.
package oracle

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// Defect is what is wrong with a service or a resource.
type Defect string

const (
	Correct       Defect = ""
	GrantsTwice   Defect = "grants twice"          // sometimes, although the lock is held
	ShortLease    Defect = "short lease"           // ends leases early
	AnyRelease    Defect = "anybody releases"      // for any client
	BadTokens     Defect = "tokens repeat or fall" // sometimes
	KeepsReleased Defect = "keeps what is released"
	KeepsCrashed  Defect = "keeps what the dead held"
	StaleWrites   Defect = "resource takes stale tokens"
)

// Traits say how a service, its network and its clients behave.
type Traits struct {
	Defect Defect

	Lease     time.Duration // 0 for a lock that ends with its client's session
	LeaseLeft bool          // grants state the lease that was left when they were answered
	Poll      time.Duration // how often the service looks for ended leases; 0 for at once
	Drift     float64       // largest relative error of the service's clock
	Queue     bool          // requests wait their turn; otherwise they are refused at once
	Patience  time.Duration // a request leaves the queue after this time; 0 for never
	RenewAnew bool          // a late renewal is granted if nobody else holds the lock
	Reentrant bool          // the holder may acquire again
	Tokens    bool
	Notices   bool // clients are told of losses
	Keyless   bool // notices name no lock

	// Each grant draws whether it lacks what the other grants have. These are the probabilities.
	Sessions  float64 // it has no lease, and ends with its client's session
	Unstated  float64 // an answer does not state the lease
	Tokenless float64
	Silent    float64 // its loss is not reported

	Resource bool // clients write to what the lock protects
	Fenced   bool // it rejects tokens older than one it accepted

	Timeout time.Duration // how long clients wait for an answer
	Slow    float64       // share of messages that are slow
	Lose    float64       // share of messages that are lost
	Refuse  float64       // share of requests that find no connection
	Die     float64       // probability that a client dies

	Deadline bool // clients stop believing when their lease ends by their own clock
	Clients  int
	Locks    int
	Events   int  // number of events in the record
	Cut      bool // the first half of the record is missing
}

// RandomTraits returns random traits of a correct service.
func RandomTraits(r *rand.Rand) Traits {
	maybe := func(p float64) bool { return r.Float64() < p }
	ms := func(all ...int) time.Duration { return time.Duration(all[r.IntN(len(all))]) * time.Millisecond }
	t := Traits{
		Lease:     ms(0, 100, 300, 1000, 1000),
		LeaseLeft: maybe(0.3),
		Poll:      ms(0, 0, 50, 500),
		Queue:     maybe(0.5),
		Patience:  ms(0, 50, 500),
		Tokens:    maybe(0.5),
		Notices:   maybe(0.5),
		Keyless:   maybe(0.3),
		Resource:  maybe(0.4),
		Timeout:   ms(20, 100, 1000, 5000),
		Deadline:  maybe(0.3),
		Reentrant: maybe(0.1),
		Clients:   2 + r.IntN(3),
		Locks:     1 + r.IntN(2),
		Events:    10 + r.IntN(31),
		Cut:       maybe(0.2),
	}
	if maybe(0.3) {
		t.Drift = 0.05
	}
	if maybe(0.7) {
		t.Slow, t.Lose, t.Refuse = 0.3*r.Float64(), 0.2*r.Float64(), 0.1*r.Float64()
	}
	if maybe(0.3) {
		t.Die = 0.3
	}
	t.RenewAnew = !t.Tokens && t.Lease > 0 && maybe(0.4)
	t.Fenced = t.Tokens && maybe(0.5)
	t.Deadline = t.Deadline && t.Lease > 0
	t.Cut = t.Cut && !t.Reentrant // otherwise nobody can tell which release is the last
	if maybe(0.5) {
		t.Unstated, t.Tokenless, t.Silent = 0.6*r.Float64(), 0.6*r.Float64(), 0.6*r.Float64()
		if !t.Cut { // otherwise nothing may show that a session from before the record holds the lock
			t.Sessions = 0.6 * r.Float64()
		}
	}
	return t
}

// Simulate runs a service and its clients in virtual time. It returns the record and
// the names of the properties that were really broken.
func Simulate(r *rand.Rand, t Traits) (events []history.Event, broken map[string]bool) {
	w := &world{Traits: t, rand: r, brokenProperties: map[string]bool{}, skew: 1 + t.Drift*(2*r.Float64()-1)}
	w.events = make([]history.Event, 0, t.Events+1)
	for i := range t.Locks {
		w.locks = append(w.locks, &lockState{key: "k" + strconv.Itoa(i), free: forever})
	}
	for i := range t.Clients {
		c := &client{name: string(rune('A' + i)), slots: make([]slot, t.Locks)}
		w.clients = append(w.clients, c)
		w.schedule(w.thinkTime(), func() { w.step(c) })
		if w.chance(t.Die) {
			w.schedule(time.Duration(r.Float64()*3*float64(w.scale())), func() { w.kill(c) })
		}
	}
	for len(w.agenda) > 0 && len(w.events) < t.Events {
		w.runNextTask()
	}
	if t.Cut && len(w.events) > 0 {
		w.dropFirstHalf()
	}
	return w.events, w.brokenProperties
}

const forever = history.Never

// world is the state of a simulation.
type world struct {
	Traits
	rand             *rand.Rand
	now              int64
	skew             float64 // length of the service's second
	agenda           []task
	events           []history.Event
	locks            []*lockState
	clients          []*client
	brokenProperties map[string]bool
}

type task struct {
	time int64
	run  func()
}

func (w *world) schedule(d time.Duration, do func()) {
	w.agenda = append(w.agenda, task{w.now + int64(d), do})
}

// runNextTask performs the earliest task. No two tasks happen at the same time.
func (w *world) runNextTask() {
	first := 0
	for i, t := range w.agenda {
		if t.time < w.agenda[first].time {
			first = i
		}
	}
	t := w.agenda[first]
	w.agenda = slices.Delete(w.agenda, first, first+1)
	w.now = max(w.now+1, t.time)
	t.run()
}

func (w *world) record(e history.Event) int64 {
	w.now++
	e.Index, e.Time = int64(len(w.events)), w.now
	w.events = append(w.events, e)
	return e.Index
}

func (w *world) chance(p float64) bool { return p > 0 && w.rand.Float64() < p }

// scale is the unit of all random durations.
func (w *world) scale() time.Duration {
	if w.Lease == 0 {
		return 300 * time.Millisecond
	}
	return w.Lease
}

// thinkTime returns the pause between two operations of a client.
func (w *world) thinkTime() time.Duration {
	part := 0.2
	if w.chance(0.2) {
		part = 2
	}
	return time.Duration(w.rand.Float64() * part * float64(w.scale()))
}

// travelTime returns the travel time of one message.
func (w *world) travelTime() time.Duration {
	if w.chance(w.Slow) {
		return time.Duration(w.rand.Float64() * 2 * float64(w.scale()))
	}
	return time.Duration(50_000 + w.rand.IntN(2_000_000))
}

// ---- the service

// lockState is what the service knows about a lock, plus the truth about it.
type lockState struct {
	key    string
	owner  *claim
	queue  []*waiter
	token  int64 // last granted token
	top    int64 // highest granted token
	epoch  int   // number of grants
	free   int64 // since when nobody has been entitled to the lock
	claims []*claim

	accepted int64 // highest token that the resource accepted
	written  int   // latest grant with a write that the resource accepted
}

// claim is one acquire of a client, with its own identity.
type claim struct {
	client   *client
	lock     *lockState
	token    int64
	epoch    int
	depth    int   // number of releases needed
	ends     int64 // when the service will end it
	promised int64 // until when the lock is promised to this client alone

	session  bool // it has no lease
	hasToken bool // its client gets the token
	notifies bool // its client is told of the loss
	known    bool // its client has heard of the grant
}

// newClaim draws the traits of a grant.
func (w *world) newClaim(c *client, l *lockState) *claim {
	return &claim{
		client: c, lock: l,
		session:  w.Lease == 0 || w.chance(w.Sessions),
		hasToken: w.Tokens && !w.chance(w.Tokenless),
		notifies: w.Notices && !w.chance(w.Silent),
	}
}

type waiter struct {
	*claim
	answer func(answer)
}

// answer completes an operation.
type answer struct {
	typ   history.Type
	why   string
	value json.RawMessage
}

// denies reports whether the answer says that the client does not hold the lock.
func (a answer) denies() bool { return a.why == notHeld.why || string(a.value) == "false" }

var (
	done     = answer{typ: history.OK}
	busy     = answer{typ: history.Fail, why: "busy"}
	notHeld  = answer{typ: history.Fail, why: "not held"}
	rejected = answer{typ: history.Fail, why: "stale token"}
	unsent   = answer{typ: history.Fail, why: "no-connection"}
	timeout  = answer{typ: history.Info, why: "timeout"}
)

func (w *world) acquire(c *claim, wait bool, reply func(answer)) {
	l := c.lock
	switch {
	case l.owner == nil, w.Defect == GrantsTwice && w.chance(0.2):
		w.grant(c)
		reply(done)
	case l.owner == c: // the holder acquires again
		c.depth++
		w.extend(c)
		reply(done)
	case wait && w.Queue:
		waits := &waiter{c, reply}
		l.queue = append(l.queue, waits)
		if w.Patience > 0 {
			w.schedule(w.Patience, func() {
				if i := slices.Index(l.queue, waits); i >= 0 {
					l.queue = slices.Delete(l.queue, i, i+1)
					w.refuse(l, reply)
				}
			})
		}
	default:
		w.refuse(l, reply)
	}
}

func (w *world) refuse(l *lockState, reply func(answer)) {
	if w.Lease > 0 && w.now > l.free+int64(w.Lease+time.Second) {
		w.brokenProperties["liveness"] = true
	}
	reply(busy)
}

func (w *world) grant(c *claim) {
	l := c.lock
	for _, other := range l.claims {
		if other.client != c.client && w.now < other.promised {
			w.brokenProperties["lease"] = true
		}
	}
	l.claims = append(l.claims, c)
	l.owner, l.free = c, forever
	l.epoch++
	l.token++
	if w.Defect == BadTokens && w.chance(0.3) {
		l.token -= 1 + w.rand.Int64N(2)
	}
	if w.Tokens && l.token <= l.top {
		w.brokenProperties["token"] = true
	}
	l.top = max(l.top, l.token)
	c.token, c.epoch, c.depth = l.token, l.epoch, 1
	w.extend(c)
	if c.session && w.chance(0.2) { // the session will end
		w.schedule(w.thinkTime(), func() { w.lose(c) })
	}
	if c.session && w.Lease > 0 { // no record could show that an unknown grant has no lease
		w.schedule(w.Lease, func() {
			if !c.known {
				w.lose(c)
			}
		})
	}
}

// extend begins a new lease.
func (w *world) extend(c *claim) {
	if c.session {
		return
	}
	lease := float64(w.Lease) * w.skew
	c.promised = w.now + int64(float64(w.Lease)*(1-w.Drift))
	if w.Defect == ShortLease {
		lease *= 0.5
	}
	c.ends = w.now + int64(lease)
	if w.Poll > 0 {
		c.ends += int64(w.Poll) - c.ends%int64(w.Poll)
	}
	w.schedule(time.Duration(c.ends-w.now), func() {
		if w.now >= c.ends {
			w.lose(c)
		}
	})
}

// lose ends a claim without a release.
func (w *world) lose(c *claim) {
	if c.lock.owner != c {
		return
	}
	if c.notifies {
		w.schedule(w.travelTime(), func() { w.notify(c) })
	}
	w.vacate(c.lock, w.Defect == KeepsCrashed && c.client.dead)
}

// vacate gives the lock to the next request, even if its client no longer waits.
func (w *world) vacate(l *lockState, stuck bool) {
	l.free = w.now
	if stuck {
		l.owner = &claim{client: &client{}, lock: l} // nobody
		return
	}
	l.owner = nil
	if len(l.queue) > 0 {
		first := l.queue[0]
		l.queue = l.queue[1:]
		w.grant(first.claim)
		first.answer(done)
	}
}

func (w *world) renew(c *claim) answer {
	switch {
	case c.lock.owner == c:
		w.extend(c)
	case c.lock.owner == nil && w.RenewAnew:
		w.grant(c)
	default:
		return notHeld
	}
	return done
}

func (w *world) release(c *claim) answer {
	l := c.lock
	switch {
	case l.owner == c:
		if c.depth--; c.depth == 0 {
			c.promised = 0
			w.vacate(l, w.Defect == KeepsReleased && w.chance(0.3))
		}
	case w.Defect == AnyRelease:
		if len(l.claims) == 0 || l.claims[len(l.claims)-1] != c { // else it was only late
			w.brokenProperties["release"] = true
		}
		if l.owner != nil {
			w.vacate(l, false)
		}
	default:
		if w.Lease == 0 { // else it would hold it forever
			l.queue = slices.DeleteFunc(l.queue, func(waits *waiter) bool { return waits.claim == c })
		}
		return notHeld
	}
	return done
}

func (w *world) check(c *claim) answer {
	holds := strconv.AppendBool(nil, c.lock.owner == c)
	return answer{typ: history.OK, value: holds}
}

// write applies a write to the resource. grant is the latest grant that the client
// had when it sent the write.
func (w *world) write(c *claim, grant int, e history.Event) answer {
	l := c.lock
	e.Process, e.Client, e.Type = history.Resource, c.client.name, history.OK
	result := done
	if w.Fenced && c.hasToken && c.token < l.accepted && !(w.Defect == StaleWrites && w.chance(0.5)) {
		e.Type, result = history.Fail, rejected
	} else {
		if grant < l.written {
			w.brokenProperties["fence"] = true
		}
		l.written = max(l.written, grant)
		if c.hasToken {
			l.accepted = max(l.accepted, c.token)
		}
	}
	w.record(e)
	return result
}

// ---- the clients

type client struct {
	name  string
	dead  bool
	slots []slot // by lock
}

// slot is what a client knows about a lock.
type slot struct {
	claim       *claim // held, as far as the client knows
	nested      int    // additional acquires of a reentrant lock
	cleanUp     *claim // to release once, since the client may still hold it
	lossHeardAt int64  // when it last heard that it does not hold the lock
	believes    bool
	until       int64 // the client's own deadline, 0 for none
}

func (s *slot) believing(now int64) bool { return s.believes && (s.until == 0 || now < s.until) }

// believe begins or continues a belief.
func (w *world) believe(c *client, lock int, until int64) {
	s := &c.slots[lock]
	s.believes, s.until = true, until
	for _, other := range w.clients {
		if other != c && s.believing(w.now) && other.slots[lock].believing(w.now) {
			w.brokenProperties["mutex"] = true
		}
	}
}

func (s *slot) hearLoss(now int64) { s.believes, s.lossHeardAt = false, now }

// notify delivers a loss notice. A client keeps its current claim if the notice is
// about an earlier one.
func (w *world) notify(c *claim) {
	if c.client.dead {
		return
	}
	e := history.Event{Process: c.client.name, Type: history.Info, F: history.Lost, Key: c.lock.key}
	if w.Keyless {
		e.Key = ""
	}
	w.record(e)
	for i := range c.client.slots {
		s := &c.client.slots[i]
		if w.Keyless || w.locks[i] == c.lock {
			s.hearLoss(w.now)
		}
		if s.claim == c && w.chance(0.8) {
			s.claim = nil
		}
	}
}

func (w *world) kill(c *client) {
	on := json.RawMessage(`{"on":["` + c.name + `"]}`)
	w.record(history.Event{Process: history.Nemesis, Type: history.Invoke, F: "kill", Value: on})
	c.dead = true
	for i := range c.slots {
		c.slots[i].believes = false
	}
	w.schedule(time.Millisecond, func() {
		w.record(history.Event{Process: history.Nemesis, Type: history.OK, F: "kill", Value: on})
	})
	w.schedule(w.scale(), func() { // its sessions end
		for _, l := range w.locks {
			if l.owner != nil && l.owner.client == c && l.owner.session {
				w.lose(l.owner)
			}
		}
	})
}

// request runs one operation of a client: the service handles the request in serve, and
// the client handles the answer in handleAnswer. After that, the client takes its next
// step.
func (w *world) request(c *client, e history.Event, claim *claim, serve func(op int64, reply func(answer)), handleAnswer func(answer, *history.Event)) {
	e.Process, e.Type, e.Key = c.name, history.Invoke, claim.lock.key
	op := w.record(e)
	called := w.now
	open := true
	finish := func(a answer) {
		if !open || c.dead {
			return
		}
		open = false
		end := history.Event{Process: c.name, Type: a.typ, F: e.F, Key: e.Key, Value: a.value, Error: a.why}
		if a.typ == history.OK && (e.F == history.Acquire || e.F == history.Renew) {
			w.promise(claim, called, &end)
		}
		w.record(end)
		handleAnswer(a, &end)
		w.schedule(w.thinkTime(), func() { w.step(c) })
	}
	if w.chance(w.Refuse) {
		w.schedule(time.Millisecond, func() { finish(unsent) })
		return
	}
	w.schedule(w.Timeout, func() { finish(timeout) })
	if w.chance(w.Lose) {
		return
	}
	w.schedule(w.travelTime(), func() {
		serve(op, func(a answer) {
			if !w.chance(w.Lose) {
				w.schedule(w.travelTime(), func() { finish(a) })
			}
		})
	})
}

// promise adds the service's promises to the answer.
func (w *world) promise(c *claim, called int64, e *history.Event) {
	c.known = true
	if c.hasToken && e.F == history.Acquire {
		token := c.token
		e.Token = &token
	}
	if c.session {
		return
	}
	e.TTL = int64(w.Lease)
	if w.LeaseLeft {
		e.TTL = max(1, e.TTL-(w.now+1-called))
	}
	if w.chance(w.Unstated) {
		e.TTL = 0
	}
	if w.Deadline {
		e.Until = called + int64(float64(w.Lease)*(1-w.Drift))
	}
}

// step performs a client's next step. Clients use the lock correctly.
func (w *world) step(c *client) {
	if c.dead {
		return
	}
	lock := w.rand.IntN(w.Locks)
	s := &c.slots[lock]
	what := w.rand.Float64()
	switch {
	case s.cleanUp != nil:
		w.releaseLock(c, s, s.cleanUp)
	case s.claim == nil:
		w.acquireLock(c, lock, w.newClaim(c, w.locks[lock]))
	case what < 0.15 && w.Reentrant && s.nested < 2:
		w.acquireLock(c, lock, s.claim)
	case what < 0.45:
		w.renewOrCheck(c, lock, history.Renew)
	case what < 0.55:
		w.renewOrCheck(c, lock, history.Check)
	case what < 0.75 && w.Resource:
		w.writeResource(c, s)
	default:
		w.releaseLock(c, s, s.claim)
	}
}

func (w *world) acquireLock(c *client, lock int, claim *claim) {
	s := &c.slots[lock]
	called := w.now
	wait := w.chance(0.7)
	again := claim == s.claim
	w.request(c, history.Event{F: history.Acquire}, claim,
		func(_ int64, reply func(answer)) { w.acquire(claim, wait, reply) },
		func(a answer, e *history.Event) {
			switch {
			case a.typ == history.OK && s.lossHeardAt > called: // the loss notice overtook the grant
				s.claim, s.believes = nil, false
				if w.chance(0.5) {
					s.cleanUp = claim
				}
			case a.typ == history.OK:
				if s.claim = claim; again {
					s.nested++
				}
				w.believe(c, lock, e.Until)
			case a.typ == history.Info && !again && w.chance(0.8):
				s.cleanUp = claim
			}
		})
}

// renewOrCheck renews a claim, or only checks whether it still holds.
func (w *world) renewOrCheck(c *client, lock int, f string) {
	s := &c.slots[lock]
	claim, called, believed := s.claim, w.now, s.believing(w.now)
	serve := w.renew
	if f == history.Check {
		serve = w.check
	}
	w.request(c, history.Event{F: f}, claim,
		func(_ int64, reply func(answer)) { reply(serve(claim)) },
		func(a answer, e *history.Event) {
			switch {
			case a.denies():
				s.hearLoss(w.now)
				s.claim = nil
				if w.chance(0.2) { // just in case
					s.cleanUp = claim
				}
			case f == history.Renew && a.typ == history.OK && s.lossHeardAt < called && believed == s.believing(w.now):
				w.believe(c, lock, e.Until)
			}
		})
}

func (w *world) writeResource(c *client, s *slot) {
	claim, grant := s.claim, s.claim.epoch
	e := history.Event{F: history.Write, Value: strconv.AppendInt(nil, int64(len(w.events)), 10)}
	if claim.hasToken {
		token := claim.token
		e.Token = &token
	}
	w.request(c, e, claim,
		func(op int64, reply func(answer)) {
			applied := e
			applied.Key, applied.Op = claim.lock.key, &op
			reply(w.write(claim, grant, applied))
		},
		func(answer, *history.Event) {})
}

func (w *world) releaseLock(c *client, s *slot, claim *claim) {
	inner := claim == s.claim && s.nested > 0
	if inner {
		s.nested--
	} else {
		*s = slot{lossHeardAt: s.lossHeardAt}
	}
	w.request(c, history.Event{F: history.Release}, claim,
		func(_ int64, reply func(answer)) { reply(w.release(claim)) },
		func(a answer, _ *history.Event) {
			switch {
			case a.why == unsent.why && inner:
				s.nested++
			case a.why == unsent.why && w.chance(0.7):
				s.cleanUp = claim
			case a.denies():
				s.hearLoss(w.now)
			}
		})
}

// dropFirstHalf keeps the second half of the record, without answers to earlier requests.
func (w *world) dropFirstHalf() {
	half := w.events[len(w.events)/2:]
	asked := map[string]bool{}
	w.events = w.events[:0]
	start := half[0].Time
	for _, e := range half {
		own := e.Process != history.Resource && e.Process != history.Nemesis && e.F != history.Lost
		if own && e.Type != history.Invoke && !asked[e.Process] {
			continue
		}
		if e.Type == history.Invoke {
			asked[e.Process] = true
		}
		e.Time -= start
		if e.Until > 0 {
			e.Until = max(1, e.Until-start)
		}
		w.events = append(w.events, e)
	}
	w.events = Renumber(w.events)
}
