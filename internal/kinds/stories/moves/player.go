package moves

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// player makes moves on a stage. Its model follows the answers of the real lock.
//
// Only the goroutine of the story changes a player. Requests run in others, and are collected.
type player struct {
	ideal.Model

	lock    *Lock
	byHand  bool // the story comes from a file, and not from a plan
	stage   *stage.Stage
	ctx     context.Context
	cast    []*member // the players, and then those who only probe
	stem    string    // of all keys
	key     string
	keys    int           // number of keys so far
	freed   []release     // of further locks, which have not been tried since
	lease   time.Duration // as requested, or as the lock states it if that is longer
	calls   sync.WaitGroup
	writes  atomic.Int64
	written scenarios.Move // the present move, as the scenario has it

	callLimit   time.Duration          // see client.Request.Timeout
	lastGranted atomic.Pointer[member] // the client that got a lock last

	minorityFault *stage.Fault
	lagFault      *stage.Fault
	failedOver    bool // the primary has changed during this move
	longLease     bool // the lease is too long to wait for without need
	quickEnding   bool // see Endings.Quick
	vanishings    []Vanishing
	broken        bool // a fault has hit links or servers
	late          bool // see Made
	retried       bool // a client has needed several tries for the lock in this move
	outlived      bool // see Trace
	mover         int  // the client that moved last
	takes         reports.Gravity
	pauses        sleep.Pauses
	timeouts      []Timeout // of the withheld messages
	calmSince     time.Time // when a fault last began or ended
	leftSince     time.Time // when the lease of state.left began
	examined      []string  // the moves whose uses have had their experiments
	programs      int       // so far
	limits        Limits
	raced         Paused // in the last move with a pause
	err           error

	hits  <-chan wire.Hit // receives the message that the move awaits, if any
	atHit func(wire.Hit)
	hurry time.Duration // if not 0, a message is held, and an operation may take this long
}

// member is a client on the stage.
type member struct {
	name     string
	isThread bool                       // it takes part only in random programs and in pauses
	open     *call                      // nil if it has no request
	fault    *stage.Fault               // the one that its health stands for
	asked    atomic.Pointer[time.Time]  // see begin
	pending  atomic.Pointer[request]    // nil while the client owes no answer
	threw    atomic.Pointer[thrownCall] // see noteException
	suspect  *thrownCall                // see collectExceptions
	since    time.Time                  // when its lease began
	declared time.Duration              // the length of that lease
	mayLose  bool                       // something has disturbed its grant
	hasLost  bool                       // it has released a lock that it had lost
	learns   time.Time                  // since when it can have known that it has lost the lock
	others   []string                   // further locks that it holds

	experience string // see Endings
	sees       string // the end of its experience
	familiar   bool   // another story examines that experience, so this one skips the slow checks of renewals
}

// Play plays a scenario with moves, and records its [Trace]. It injects only the faults that the
// stage was set up for. An inconclusive error means that the story proves nothing. endings may be nil.
func Play(ctx context.Context, s *stage.Stage, sc *scenarios.Scenario, endings *Endings) error {
	running, cancel := context.WithCancel(ctx)
	p := &player{stage: s, ctx: running, stem: sc.Key, key: sc.Key, lease: s.Lease}
	defer p.calls.Wait()
	defer cancel()
	for i, name := range sc.Clients {
		p.cast = append(p.cast, &member{name: name, isThread: isThread(sc, i)})
	}
	p.lock = DescribeLock(s, sc.Clients[0])
	p.Model = p.lock.model(ideal.State{Together: s.NodeOf(sc.Clients[0]) == s.NodeOf(sc.Clients[1])})
	p.byHand = sc.Source != nil
	p.longLease = NeedsLongLease(sc)
	p.quickEnding = endings != nil && endings.Quick
	if s.Lease > LongLease && !Withholds(sc) { // a deadline of our own kits must not save a client from a long fault
		p.callLimit = 3 * s.Lease
	}
	trace := Trace{Lock: *p.lock}
	p.noteTakes()
	if endsProcesses(sc) {
		s.CollectLines(ctx)
	}
	if racesFirstUse(sc) {
		p.warmUpAllBut(subject)
	} else {
		p.warmUp()
	}
	for _, m := range sc.Moves {
		if p.stopped() {
			break
		}
		trace.Moves = append(trace.Moves, p.make(m))
	}
	trace.Limits = p.limits
	trace.Paused = p.raced
	trace.Outlived = p.outlived
	trace.Lock.RenewsByTimeOfDay = p.renewsByTimeOfDay(sc)
	trace.Timeouts = p.timeouts
	trace.Vanishings = p.vanishings
	record.Note(s.Events, history.Event{F: record.TraceEvent, Value: record.Encode(trace)})
	p.claimExperiences(endings, sc)
	p.finish()
	p.examineGrowth(endings, sc)
	p.examineExceptions()
	p.awaitHangs()
	return cmp.Or(context.Cause(ctx), p.err)
}

// stopped reports whether the story cannot go on.
func (p *player) stopped() bool { return p.err != nil || p.ctx.Err() != nil }

func (p *player) fail(err error) { p.err = cmp.Or(p.err, err) }

// make makes a move of a scenario, if the situation allows it, and probes.
func (p *player) make(m scenarios.Move) (made Made) {
	defer func() {
		made.Late = p.late
		p.late = false
		if made.Late && p.byHand {
			record.Note(p.stage.Events, history.Event{F: record.LateEvent, Error: fmt.Sprintf("move %s (the machine took so long that a lease ended: choose a longer ttl)", m)})
		}
	}()
	p.collect()
	mv := find(m.Name)
	who := p.index(m.Client)
	if !p.ready(mv, who) || m.At.By != "" && !p.ready(find(m.At.Doing), p.index(m.At.By)) {
		p.leaveOut(m, p.obstacle(mv, who))
		return made
	}
	p.collectExceptions()
	record.Note(p.stage.Events, history.Event{F: record.MoveEvent, Value: record.Encode(m.String())})
	made.Pair = pairName(p.State, mv, who)
	p.mover = max(who, 0)
	p.written = m
	if mv.warmUp != nil {
		mv.warmUp(p, who)
	}
	if mv.talks {
		made.Messages, made.Calls, made.Missed = p.follow(m, func() { p.step(mv, who) })
	} else {
		p.step(mv, who)
	}
	if p.failedOver {
		p.challenge()
	}
	p.probe()
	p.noteLapses()
	p.noteExperiences(m)
	return made
}

// leaveOut records why a move was not made as it stands. That makes a written story inconclusive. A plan
// reads the trace instead, and shrinking leaves many moves impossible.
func (p *player) leaveOut(m scenarios.Move, why string) {
	event := record.UntestedEvent
	if p.byHand {
		event = record.MissedEvent
	}
	record.Note(p.stage.Events, history.Event{F: event, Error: fmt.Sprintf("move %s (%s)", m, why)})
}

// obstacle says why a move cannot be made now.
func (p *player) obstacle(m *move, who int) string {
	switch {
	case m.needs != "" && !p.Can(m.needs):
		return fmt.Sprintf("the client does not declare %q", m.needs)
	case !p.lock.offers(m):
		return "not available with these servers and clients"
	case p.unanswered():
		return "an earlier request still had no response"
	}
	return "not possible when " + p.circumstances(who)
}

// unanswered reports whether nobody knows the situation until an answer has come.
func (p *player) unanswered() bool {
	for i, a := range p.Seats {
		if p.cast[i].open != nil && !ideal.IsWaiting(a) {
			return true
		}
	}
	return false
}

// ready reports whether a move can be made now.
func (p *player) ready(m *move, who int) bool {
	return (m.settles || !p.unanswered()) && p.allows(m, who)
}

func (p *player) allows(m *move, who int) bool {
	return p.lock.offers(m) && m.fits(&p.Model, who, p.byHand)
}

// step makes a move, and lets waiters have the lock if it has become free.
func (p *player) step(m *move, who int) {
	p.Begin(who)
	p.Doubt(m.ends)
	p.escalate(m.takes())
	m.do(p, who)
	p.handOver()
	p.Settle()
}

// index returns the place of a client in the cast, or ideal.Nobody.
func (p *player) index(name string) int {
	return slices.IndexFunc(p.cast, func(m *member) bool { return m.name == name })
}

// escalate notes that a failure takes at least this much from now on.
func (p *player) escalate(g reports.Gravity) {
	if g > p.takes {
		p.takes = g
		p.noteTakes()
	}
}

func (p *player) noteTakes() {
	record.Note(p.stage.Events, history.Event{F: record.TakesEvent, Value: record.Encode(p.takes.Takes())})
}
