package replicas

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Moves. Those that send a request have its number after a dash, counted from 1.
const (
	Request = "request" // sends it, and waits until it is answered, held back at its message, or blocked
	Gather  = "gather"  // sends it so that it begins at the same moment as the others
	Retry   = "retry"   // sends the last request again if it has failed
	Resume  = "resume"  // lets the copy go on, and waits until its request is answered or blocked
	Finish  = "finish"  // waits for all answers
	Delay   = "delay"   // waits until the last request gives up its wait for the lock
	// The faults hit the copy whose message is held back.
	Cut       = "cut"    // holds back all its messages until its leases have ended
	Freeze    = "freeze" // the same, and its processes do not run
	Reset     = "reset"  // ends the connection of one of its messages
	Terminate = "sigterm"
	Kill      = "kill"
)

// Missed begins the reason of a story that did not happen as planned.
const Missed = "the story did not come about"

// story is one story in a session.
type story struct {
	*session
	hurry   bool
	log     servicelog.Log
	flights []*flight
	frozen  *stage.Fault
	// interrupted means that a fault may have ended the first request halfway.
	interrupted bool
	gathers     bool
	stuck       string // why a request that nothing held back got no answer, or ""
}

// play plays some moves and the ending, and records the story.
func (t *story) play(moves []scenarios.Move) {
	t.do(t.revive, func() { t.restore(everything) })
	record.Note(t.stage.Events, history.Event{F: servicelog.BeginEvent})
	for _, m := range moves {
		t.do(func() { t.make(m) })
	}
	if len(t.flights) > 0 {
		t.end()
	}
}

func (t *story) make(m scenarios.Move) {
	on := t.a
	if m.Client == Second {
		on = t.b
	}
	name, number, _ := strings.Cut(m.Name, "-")
	i, _ := strconv.Atoi(number) // 0 is no request
	switch sends := name == Request || name == Gather; {
	case sends && (i < 1 || i > len(t.requests)), !sends && len(t.flights) == 0:
		t.fail(fmt.Errorf("the move %s has no request: a story begins with a move such as %s-1", m.Name, Request))
	case name == Request:
		t.request(i-1, on, m.At.Message())
	case name == Gather:
		t.gather(i-1, on)
	case name == Retry:
		if last := t.last(); last.landed() && last.Outcome != servicelog.Done {
			t.request(last.Index, on, scenarios.Message{})
		}
	case name == Resume:
		t.resume()
		t.follow(t.flights[0], false)
	case name == Finish:
		t.finish()
	case name == Delay:
		t.delay()
	case name == Cut, name == Freeze:
		t.outlast(name)
	case name == Reset:
		t.endConnection(m.At.Message())
	case name == Terminate, name == Kill:
		t.signal(name)
	default:
		t.fail(fmt.Errorf("a service has no move %q", m.Name))
	}
}

func (t *story) last() *flight { return t.flights[len(t.flights)-1] }

func (t *story) note(kind string) {
	t.log.Incidents = append(t.log.Incidents, servicelog.Incident{Time: t.traffic.Now(), Copy: First, Kind: kind})
}

// at returns the rule that chooses one message.
func at(place scenarios.Message) traffic.Rule {
	return func(c *traffic.Call, reply bool) bool {
		return reply == (place.From != "") && c.Server == place.Server() && c.Command == place.Command && c.Number == place.Number
	}
}

func everyCall(_ *traffic.Call, reply bool) bool { return !reply }

func (t *story) add(i int, to *replica) *flight {
	f := t.launch(t.requests[i], to)
	f.Index, t.flights = i, append(t.flights, f)
	return f
}

// request sends a request, which is held back at a place unless that is the zero value.
func (t *story) request(i int, to *replica, place scenarios.Message) {
	holds := place != scenarios.Message{}
	if holds {
		t.traffic.Hold(to.name, at(place))
	}
	if t.follow(t.add(i, to), holds); holds && len(t.traffic.Held(to.name)) == 0 {
		t.doubt("%s: %s did not send %s", Missed, to.name, place.Command)
	}
}

// follow waits until a request is finished or blocked. With holds, it also ends when a call is held back.
func (t *story) follow(f *flight, holds bool) {
	held, blocked := func() bool { return holds && len(t.traffic.Held(f.Copy)) > 0 }, t.blocked(f)
	t.await(t.bound(), func() bool { return held() || f.landed() || len(t.flights) > 1 && blocked() })
	if f.landed() && t.lingers {
		t.await(t.bound(), func() bool { return held() || blocked() })
	}
}

// overlap is how long each statement of a burst takes at least.
const overlap = 15 * time.Millisecond

// gather sends a request, and holds back its first call until the story finishes.
func (t *story) gather(i int, to *replica) {
	if !t.gathers {
		t.gathers = true
		t.fail(t.data.Prolong(t.ctx, overlap))
	}
	t.traffic.Hold(to.name, everyCall)
	t.add(i, to)
}

// longestDelay is longer than the time after which most services give up their wait for a lock.
const longestDelay = 5500 * time.Millisecond

func (t *story) delay() {
	limit := longestDelay
	if lease := t.Requests[t.flights[0].Index].Lease(); lease > 0 {
		limit = min(limit, cmp.Or(t.filter.Lease(t.state()).Left, lease)/2)
	}
	t.note(servicelog.Delay)
	t.interrupted = true // its own calls may time out
	t.await(limit, t.last().landed)
}

// outlast keeps the first copy from the servers until its leases have ended.
func (t *story) outlast(how string) {
	t.traffic.Hold(First, everyCall)
	if t.note(how); how == Freeze {
		t.frozen = t.inject(worklog.Freeze)
	}
	t.settle(0)
	lease := t.filter.Lease(t.state())
	if lease.Left == 0 && t.config.TTL > 0 {
		lease = outcome.Lease{Left: t.config.TTL*5/4 + second/2, InRow: true} // servers look for expired sessions only now and then
	}
	switch {
	case t.hurry && !lease.InRow:
		t.endLeases()
		t.note(servicelog.LeaseEndedEarly)
	case lease.Left > t.longestLease():
		t.doubt("only a real wait can show what happens after the lease of %v: allow that with --timeout %v", lease.Left.Round(time.Second), lease.Left.Round(time.Minute)+time.Minute)
	default:
		sleep.For(t.ctx, lease.Left)
		t.await(2*second, func() bool { return t.filter.Lease(t.state()).Left == 0 })
		t.note(servicelog.LeaseEnded)
	}
}

func (t *story) inject(kind string) *stage.Fault {
	f, err := t.stage.Inject(t.ctx, kind, nil, []string{First})
	t.fail(err)
	return f
}

func (t *story) heal(f *stage.Fault) {
	if f != nil {
		t.fail(t.stage.Heal(context.WithoutCancel(t.ctx), f))
	}
}

// endConnection ends the connection of a message. If the first copy connects again, it waits until it is resumed.
func (t *story) endConnection(place scenarios.Message) {
	sent, kind := t.traffic.Sent(First, at(place)), worklog.Reset
	if len(sent) == 0 {
		t.doubt("%s: %s did not send %s", Missed, First, place.Command)
		return
	}
	if place.From != "" {
		kind = servicelog.LostAnswer
	} else {
		t.traffic.Hold(First, everyCall)
	}
	t.note(kind)
	t.interrupted = true
	t.fail(t.traffic.Reset(sent[0]))
	t.awaitIdle(t.a, second) // the server needs a moment too, to free the session's locks
}

func (t *story) signal(kind string) {
	t.note(kind)
	t.interrupted = true
	t.heal(t.inject(kind))
	t.awaitIdle(t.a, second)
	if t.dropIfEnded() {
		t.flights[0].abandon()
		t.endLeases()
	}
}

// dropIfEnded reports whether the first copy has ended. What it had not sent yet is then lost.
func (t *story) dropIfEnded() bool {
	if pids, _ := t.a.PIDs(); len(pids) > 0 { // an error means that there are none
		return false
	}
	for _, c := range t.traffic.Held(First) {
		t.fail(t.traffic.Reset(c))
	}
	return true
}

// resume lets the first copy go on.
func (t *story) resume() {
	if t.frozen != nil {
		t.note(servicelog.Resumed)
		t.heal(t.frozen)
		t.frozen = nil
	}
	if t.interrupted {
		t.dropIfEnded()
	}
	t.traffic.Release(First)
}
