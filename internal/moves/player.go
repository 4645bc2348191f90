package moves

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/verdict"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/scenarios"
)

// player makes moves. With a stage, its state follows the answers of the real lock. Without one
// it rehearses: nothing is sent, no time passes, and each answer is that of the ideal lock.
//
// Only the goroutine of the story changes a player. Requests run in others, and are collected.
type player struct {
	ideal

	stage   *stage.Stage // nil in a rehearsal
	ctx     context.Context
	cast    []*member // the players, and then those who only probe
	stem    string    // of all keys
	key     string
	keys    int           // number of keys so far
	lease   time.Duration // as requested, or as the lock states it if that is longer
	calls   sync.WaitGroup
	written atomic.Int64

	minorityFault *stage.Fault
	broken        bool // a fault has hit links or servers
	late          bool // see Trace
	retried       bool // an actor has needed several tries for the lock in this move
	outlived      bool // see Trace
	mover         int  // the actor that moved last
	err           error

	hits  <-chan wire.Hit // receives the message that the move awaits, if any
	atHit func(wire.Hit)
	hurry time.Duration // if not 0, a message is held, and an operation may take this long
}

// member is an actor on the stage.
type member struct {
	name    string
	open    *call        // nil if it has no request
	fault   *stage.Fault // the one that its health stands for
	until   time.Time    // when its lease ends
	mayLose bool         // something has disturbed its grant
	learns  time.Time    // since when it can have known that it has lost the lock
	others  []string     // further locks that it holds
}

// call is the work of an actor: one request, or several in a row.
type call struct {
	done   chan struct{}
	answer history.Event
	then   func(history.Event)
}

// Play plays a scenario with moves, and records its [Trace]. available lists the faults of
// [Faults] that can reach the lock. An inconclusive error means that the story proves nothing.
func Play(ctx context.Context, s *stage.Stage, sc *scenarios.Scenario, available []scenarios.FaultUse) error {
	running, cancel := context.WithCancel(ctx)
	p := &player{stage: s, ctx: running, stem: sc.Key, key: sc.Key, lease: s.Lease}
	defer p.calls.Wait()
	defer cancel()
	for _, name := range sc.Clients {
		p.cast = append(p.cast, &member{name: name})
	}
	p.Lock, p.together = describeLock(s, sc.Clients[0], available), s.NodeOf(sc.Clients[0]) == s.NodeOf(sc.Clients[1])
	trace := Trace{Lock: *p.Lock}
	p.warmUp()
	for _, m := range sc.Moves {
		if p.stopped() {
			break
		}
		trace.Moves = append(trace.Moves, p.make(m))
	}
	trace.Late, trace.Outlived = p.late, p.outlived
	verdict.Note(s.Events, history.Event{F: traceEvent, Value: verdict.Encode(trace)})
	p.finish()
	return cmp.Or(context.Cause(ctx), p.err)
}

// rehearse returns the state after a move on the ideal lock.
func rehearse(from ideal, m *move, actor int) state {
	p := player{ideal: from}
	p.step(m, actor)
	return p.state
}

func (p *player) rehearsing() bool { return p.stage == nil }

// stopped reports whether the story cannot go on.
func (p *player) stopped() bool { return !p.rehearsing() && (p.err != nil || p.ctx.Err() != nil) }

func (p *player) fail(err error) { p.err = cmp.Or(p.err, err) }

// make makes a move of a scenario, if the situation allows it, and probes.
func (p *player) make(m scenarios.Move) Made {
	p.collect()
	mv, actor := find(m.Name), p.index(m.Client)
	if !p.ready(mv, actor) || m.At.By != "" && !p.ready(find(m.At.Doing), p.index(m.At.By)) {
		verdict.Note(p.stage.Events, history.Event{F: verdict.UntestedEvent, Error: fmt.Sprintf("move %s (not possible when %s)", m, p.situation(actor))})
		return Made{}
	}
	verdict.Note(p.stage.Events, history.Event{F: moveEvent, Value: verdict.Encode(m.String())})
	made := Made{Pair: pairName(p.state, mv, actor)}
	p.mover = max(actor, 0)
	if mv.talks {
		made.Messages, made.Missed = p.follow(m, func() { p.step(mv, actor) })
	} else {
		p.step(mv, actor)
	}
	p.probe()
	p.noteLapses()
	return made
}

// ready reports whether a move can be made now.
func (p *player) ready(m *move, actor int) bool {
	for i, a := range p.seats {
		if p.cast[i].open != nil && !isWaiting(a) && m.name != BeginAgain {
			return false // nobody knows the situation until that answer has come
		}
	}
	return p.allows(m, actor)
}

// step makes a move, and lets waiters have the lock if it has become free.
func (p *player) step(m *move, actor int) {
	if actor >= 0 && p.seats[actor].health == shaken {
		p.seats[actor].health = up
	}
	p.restarted = p.restarted && m.general
	m.do(p, actor)
	p.handOver()
	if p.weight() > 1 {
		p.forgetRelease() // it matters only while little else has happened
	}
}

// index returns the place of an actor in the cast, or -1.
func (p *player) index(name string) int {
	return slices.IndexFunc(p.cast, func(m *member) bool { return m.name == name })
}

// asker sends a request, and returns the answer. The answer has no type if the client or the story
// has ended.
type asker func(client.Request) history.Event

// begin lets an actor work in the background. collect calls then with the result.
func (p *player) begin(i int, work func(asker) history.Event, then func(history.Event)) {
	m := p.cast[i]
	if m.open != nil || p.stopped() {
		return
	}
	c, a := &call{done: make(chan struct{}), then: then}, p.stage.Actor(m.name)
	m.open = c
	p.calls.Go(func() {
		defer close(c.done)
		c.answer = work(func(r client.Request) history.Event {
			if r.F == history.Write {
				r.Value = fmt.Sprintf("%s-%d", m.name, p.written.Add(1))
			}
			pending, err := a.Invoke(p.ctx, r)
			if err != nil {
				return history.Event{} // collect finds out why
			}
			answer, err := pending.Wait(p.ctx)
			if err != nil {
				return history.Event{}
			}
			return answer
		})
	})
}

// answerTimeout is how long an undisturbed client may take for an answer.
const answerTimeout = 10 * time.Second

// await waits for the work of an actor that should take about as long as expected. If that takes
// much longer, as it may under a fault, the work stays open, and await returns false.
func (p *player) await(i int, expected time.Duration) bool {
	if p.rehearsing() {
		return true
	}
	patience := answerTimeout
	if p.disturbed() {
		patience = cmp.Or(p.hurry, p.lease)
	}
	if c := p.cast[i].open; c != nil {
		p.idle(expected+patience, c.done)
	}
	p.unknown = p.unknown || p.cast[i].open != nil
	return p.cast[i].open == nil
}

// disturbed reports whether a fault in effect may keep an actor from answering.
func (p *player) disturbed() bool {
	return p.hurry > 0 || p.some(func(a seat) bool { return !a.health.connected() && a.health != down })
}

// ask lets an actor make one request, and calls then with the answer.
func (p *player) ask(i int, f, key string, then func(history.Event)) {
	p.begin(i, func(ask asker) history.Event { return ask(client.Request{F: f, Key: key}) }, then)
	p.await(i, 0)
}

// ignore is for answers that change no state.
func ignore(history.Event) {}

// idle waits for some time, or until done is closed. It handles the awaited message if that comes.
func (p *player) idle(d time.Duration, done <-chan struct{}) {
	if p.rehearsing() {
		return
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	for waiting := p.err == nil; waiting; {
		select {
		case hit := <-p.hits:
			p.hits = nil
			p.atHit(hit)
			waiting = done != nil // a pause is over by now, but an answer may still come
			timer.Reset(d)
		case <-done:
			waiting = false
		case <-timer.C:
			waiting = false
		case <-p.ctx.Done():
			waiting = false
		}
	}
	p.collect()
}

// sleep pauses the work of an actor. It reports whether the story goes on.
func (p *player) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-p.ctx.Done():
		return false
	}
}

// collect applies the answers that have come, and notices clients that have ended.
func (p *player) collect() {
	for i, m := range p.cast {
		if c := m.open; c != nil {
			select {
			case <-c.done:
				m.open = nil
				c.then(c.answer)
			default:
			}
		}
		a := p.stage.Actor(m.name)
		switch err := a.Err(); {
		case err == nil || i < players && p.seats[i].health == down:
		case !a.Ended(err):
			p.fail(err)
		case !a.Can(client.CanExit) || i >= players:
			p.fail(verdict.Inconclusive(errors.New(m.name + " ended before the story did"))) // the verdict decides whether it crashed
		default:
			p.bury(i)
			p.unknown = true
		}
	}
}

// noteLapses notices leases that have ended although the story did not let that much time pass.
func (p *player) noteLapses() {
	for i, a := range p.seats {
		if p.lapses(a) && !p.can(client.CanKeep) && time.Now().After(p.cast[i].until) {
			p.seats[i].grip, p.late = expired, true
		}
	}
}

// newKey makes the story go on with a lock that nobody has used.
func (p *player) newKey() {
	p.keys++
	p.key = fmt.Sprintf("%s-%da", p.stem, p.keys)
}

// similarKeys returns two names that a careless lock takes for the story's key: one of the same
// length, and one that begins with it.
func (p *player) similarKeys() []string {
	if p.rehearsing() {
		return nil
	}
	last := "b"
	if strings.HasSuffix(p.key, last) {
		last = "c"
	}
	return []string{KeyStem(p.key) + last, p.key + "0"}
}

// KeyStem returns what all keys of a story begin with, given the key of its scenario.
func KeyStem(key string) string {
	runes := []rune(key)
	return string(runes[:len(runes)-1])
}
