package replicas

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/outage"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Moves. Those that send a request have its number after a dash, counted from 1.
const (
	From    = "from"    // only as the first move; after a dash it names the meeting of recorded requests that the story belongs to
	Request = "request" // sends it, and waits until it is answered, held back at its message, or blocked
	Gather  = "gather"  // sends it so that it begins at the same moment as the others
	Retry   = "retry"   // sends the last request again if it has failed, unless the story has different ones
	Resume  = "resume"  // lets the copy go on, and waits until its request is answered or blocked
	Collide = "collide" // lets the calls that are held back in both copies overlap in the server
	Finish  = "finish"  // waits for all answers
	Delay   = "delay"   // waits until the last request gives up its wait for the lock
	// These are for workers and schedulers. In a service, Work lets the queued work run while a call is held back.
	Work    = "work"    // queues an item or waits for a tick, and holds back the copy that gets to its message
	Alone   = "alone"   // the same with only one copy
	Another = "another" // queues a second item
	Turn    = "turn"    // waits until the second copy has had its chance, or is held back at its message
	// The faults hit the copy whose message is held back.
	Cut         = "cut"    // holds back all its messages until its leases have ended
	Freeze      = "freeze" // the same, and its processes do not run
	Reset       = "reset"  // ends the connection of one of its messages
	Terminate   = "sigterm"
	Kill        = "kill"
	KillMain    = worklog.KillMain
	EndSessions = "end-sessions" // ends the connections on which a worker or a scheduler has taken the lock of a session
	// These faults hit the call to the outside API that is held back.
	APIError    = worklog.APIError
	APITimeout  = worklog.APITimeout
	APIConflict = worklog.APIConflict // with a message, it also ends the connection of that call
	// These faults hit the servers.
	Restart  = worklog.Restart
	Failover = worklog.Failover
)

const moment, lateWork, second = learn.Moment, learn.LateWork, learn.LongSecond

// story is one story in a session.
type story struct {
	*session
	Pace
	oracle.Story                 // what it has shown so far
	log          *servicelog.Log // as of the last compile
	moves        []scenarios.Move
	flights      []*flight
	holder       *replica // the companion that the story holds back, or nil
	holdsWork    bool     // it holds back queued work, and not a request
	frozen       *stage.Fault
	gathers      bool
	outage       *outage.Outage // nil unless the servers fail
	starts       int            // of copies that had ended
}

func newStory(s *session, pace Pace, moves []scenarios.Move) *story {
	t := &story{session: s, Pace: pace, moves: moves, log: &servicelog.Log{}}
	t.Alone = t.has(Alone)
	return t
}

// find returns the story's first move with a name, or the zero value.
func (t *story) find(name string) (m scenarios.Move) {
	if i := slices.IndexFunc(t.moves, func(m scenarios.Move) bool { return m.Name == name }); i >= 0 {
		m = t.moves[i]
	}
	return m
}

func (t *story) has(move string) bool { return t.find(move).Name != "" }

func (t *story) outlasts() bool { return t.had(Cut, Freeze) }

// play plays the moves and the ending. It returns what they have shown, or nil if no request was sent.
func (t *story) play() *oracle.Story {
	t.do(func() { t.driver.begin(t) }, t.planOutage, t.forgetOutput)
	record.Note(t.rig.Stage.Events, history.Event{F: servicelog.BeginEvent})
	if _, asks := t.driver.(asker); asks { // the others do that when they offer work
		t.prepareOutage()
	}
	for _, m := range t.moves {
		if t.Missed == "" {
			t.do(func() { t.make(m) })
		}
	}
	if len(t.flights) == 0 {
		return nil
	}
	t.driver.end(t)
	t.remarkOnKeys()
	t.Requests = requestsOf(t.flights)
	return &t.Story
}

func (t *story) make(m scenarios.Move) {
	on := t.copyOf(m.Client)
	name, number, _ := strings.Cut(m.Name, "-")
	i, err := strconv.Atoi(number) // 0 is no request
	if err != nil {
		name = m.Name
	}
	switch sends := name == Request || name == Gather; {
	case (len(t.flights) > 0 || name == Work || name == Alone || name == Gather) && t.driver.move(t, m):
	case sends && (i < 1 || i > len(t.sender.requests)), !sends && len(t.flights) == 0:
		t.fail(fmt.Errorf("the move %s has no request: a story begins with a move such as %s-1", m.Name, Request))
	case m.Client != "" && on.name != m.Client:
		t.fail(fmt.Errorf("the move %s names %s, which takes no part in this test", m.Name, m.Client))
	case sends && !t.hasModel(i-1):
		t.fail(fmt.Errorf("the move %s is one too many: a story has two different requests, or up to %d equal ones", m.Name, learn.Burst))
	case name == Request:
		t.request(i-1, on, m.At.Message())
	case name == Gather:
		t.gather(i-1, on)
	case name == Retry:
		t.retry(on)
	case name == Resume:
		if t.resume(); t.holdsWork {
			t.watch.Settle(t.workQuiet())
		}
		t.follow(t.flights[0], false)
	case name == Work && t.Config.IsService():
		t.letWork()
	case name == Collide:
		t.collide()
	case name == Finish:
		t.finish()
	case name == Delay:
		t.delay()
	case name == Cut, name == Freeze:
		t.outlast(name)
	case name == Reset:
		t.endConnection(m.At.Message())
	case name == Terminate, name == Kill, name == KillMain:
		t.signal(name)
	case name == APIError:
		t.failAPI()
	case name == APITimeout:
		t.silenceAPI()
	case name == APIConflict:
		t.prolongAPI(m.At.Message() != scenarios.Message{})
	case worklog.HitsServers(name):
		t.strike()
	default:
		t.fail(fmt.Errorf("a %s has no move %q", t.Config.Kind, m.Name))
	}
}

func (t *story) retry(on *replica) {
	last := t.last()
	if !last.landed() || last.Outcome == servicelog.Done || !t.hasModel(last.Index) {
		return
	}
	if t.outage != nil && t.Config.IsService() && (!on.Runs() || len(t.flights) > 2 && last.Outcome == servicelog.Unknown) { // it does not connect again
		t.launch(on)
	}
	t.request(last.Index, on, scenarios.Message{})
}

// hasModel reports whether a move may add a request. Two different requests leave room only for the retry after a fault.
func (t *story) hasModel(i int) bool {
	return t.hasSerialRun(i) && (len(t.flights) < 2 || t.flights[0].Index == t.flights[1].Index)
}

// hasSerialRun reports whether the serial runs cover the story with a further request.
func (t *story) hasSerialRun(i int) bool {
	return t.model.Serial(append(t.order(), i)...).Requests != nil
}

// order returns the indexes of the story's requests.
func (t *story) order() (order []int) {
	for _, f := range t.flights {
		order = append(order, f.Index)
	}
	return order
}

func (t *story) last() *flight { return t.flights[len(t.flights)-1] }

func (t *story) note(kind string) {
	t.Incidents = append(t.Incidents, servicelog.Incident{Time: t.traffic.Now(), Copy: First, Kind: kind})
}

// at returns the rule that chooses one message.
func at(place scenarios.Message) traffic.Rule {
	return func(c *traffic.Call, reply bool) bool {
		return reply == (place.From != "") && c.Server == place.Server() && c.Command == place.Command && c.Number == place.Number
	}
}

func everyCall(_ *traffic.Call, reply bool) bool { return !reply }

func (t *story) add(i int, to *replica) *flight {
	r := t.sender.requests[i].Pinned()
	if t.isRetry(i, t.traffic.Now()) {
		r = t.flights[0].sent
	}
	t.flights = append(t.flights, t.dispatch(i, r, to))
	return t.last()
}

// request sends a request, which is held back at a place unless that is the zero value. The place may be in its
// queued work. If to is a companion, the place is that companion's, and the first copy gets the request.
func (t *story) request(i int, to *replica, place scenarios.Message) {
	holds, holder := place != scenarios.Message{}, to
	if to.isCompanion() {
		t.holder, to = to, t.a
	}
	if t.model.Memory.Split && t.fault() == "" && len(t.flights) > 0 && t.last().Ended != 0 { // a story without overlap must be a serial run
		to = t.a
	}
	if holds {
		t.traffic.Hold(holder.name, at(place))
	}
	if t.follow(t.add(i, to), holds); holds && holder != t.b && !t.watch.Holds(holder.name) && t.last().landed() && t.model.Requests[i].Work != nil {
		t.reachWork(holder)
	}
	if holds && !t.watch.Holds(holder.name) {
		t.fail(oracle.Missed("%s did not send %s", holder.name, place.Command))
	}
	if f := t.last(); f.landed() && f.Failure != "" && len(t.calls().During(f.Request.Request)) == 0 {
		t.doubt("%s ended before it reached a server: %s. If two copies need the same port or file, give each its own with {port1}, {dir} and {copy}", f.Copy, f.Failure)
	}
}

// follow waits until a request is finished, or waits for another. With holds, it also ends when a call is held back.
func (t *story) follow(f *flight, holds bool) {
	var held, waits watch.Progress
	if holds {
		held = watch.Held
	}
	if len(t.flights) > 1 {
		waits = hindered
	}
	if t.watch.Follow(t.watched(f), held|waits|watch.Answered, t.model.Bound()); !f.landed() || !t.model.Late.Lingers {
		return
	} else if holds {
		t.watch.Follow(t.watched(f), held|hindered, t.model.Bound())
	} else {
		t.awaitLateWork(f)
	}
}

const hindered = watch.Blocked | watch.Silent

func (t *story) watched(f *flight) watch.Request {
	const longestBackoff = 10 * second
	r := watch.Request{To: f.to, Sent: f.Sent, Usual: t.model.Requests[f.Index], Landed: f.landed}
	if t.holder != nil && f == t.flights[0] {
		r.Via = t.holder.name
	}
	if !t.Config.Once {
		r.Arrived = f.arrived.Load
	}
	if t.had(Restart, Failover) {
		r.Backoff = longestBackoff
	}
	return r
}

// overlap is how long each statement of a burst takes at least, unless a request would then take more than a second.
const overlap = 15 * time.Millisecond

// gather sends a request, and holds back its first call until the story finishes.
func (t *story) gather(i int, to *replica) {
	if !t.gathers {
		t.gathers = true
		t.fail(t.data.Prolong(t.ctx, min(overlap, second/time.Duration(1+len(t.model.Requests[i].Steps)))))
	}
	t.traffic.Hold(to.name, everyCall)
	t.add(i, to)
}

// collide lets both copies go on at once. Neither write can commit until the other has had time to begin.
func (t *story) collide() {
	const together = 250 * time.Millisecond
	t.fail(t.data.Prolong(t.ctx, together))
	t.resume()
	t.traffic.Release(Second)
	t.watch.Settle(moment)
	t.fail(t.data.Prolong(t.ctx, 0))
}
