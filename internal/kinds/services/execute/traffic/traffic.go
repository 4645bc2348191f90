// Package traffic follows the calls of a service's copies as they happen, and holds back chosen ones.
package traffic

import (
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/zookeeper"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Call is a call in a story.
type Call struct {
	servicelog.Call

	connection *connection
	gate       chan struct{} // nil unless the call or its reply is to be held back
	stopped    bool          // it has reached that gate
	parkedAt   time.Time
	held       []byte // the data from its beginning on, while it is stopped
}

type connection struct {
	proxy.Link
	number  int
	decoder *protocol.Decoder
	scope   *proxy.Scope
	open    []*Call // those without a reply
	working bool    // its last statement was no background
}

// Rule says whether to hold back a call, or else its reply.
type Rule func(c *Call, reply bool) bool

// Traffic is the traffic of all copies. Its methods may be called concurrently.
type Traffic struct {
	copies []string
	hide   func(string) string
	roleOf func(servicelog.Call) *servicelog.Call
	news   chan struct{}

	mu           sync.Mutex
	began        time.Time
	calls        []*Call
	counts       map[[3]string]int         // by copy, server and command
	setups       map[*connection]time.Time // when each connection began to wait for its server; see Activity.SetsUp
	rules        map[string]Rule           // by copy
	generalize   func(string) string       // see Generalize
	background   background
	followsPolls bool
	backlog
	swapped     bool
	known       map[session]bool
	scripts     map[string]string
	connections int
	sessions    []*connection // those on which a copy has asked for the lock of a session
}

// New returns the traffic of some copies before their first connection. Pass its method Tap to the stage.
// hide masks the secrets in a text. roleOf gives a call the role that was learnt for it; only Activity calls it.
func New(copies []string, hide func(string) string, roleOf func(servicelog.Call) *servicelog.Call) *Traffic {
	t := &Traffic{
		copies: copies, hide: hide, roleOf: roleOf, news: make(chan struct{}, 1),
		rules: map[string]Rule{}, background: background{}, known: map[session]bool{}, scripts: map[string]string{},
		backlog: backlog{closed: map[string]bool{}, asked: map[string]int{}, seen: map[string]bool{}},
	}
	t.Begin()
	return t
}

// Join adds a copy before its first connection.
func (t *Traffic) Join(name string) { t.update(func() { t.copies = append(t.copies, name) }) }

// Begin forgets the calls so far, and sets the time to 0. No call may be held back.
func (t *Traffic) Begin() { t.update(t.begin) }

func (t *Traffic) begin() {
	t.began, t.calls, t.counts, t.setups = time.Now(), nil, map[[3]string]int{}, map[*connection]time.Time{}
	t.served = map[string]bool{}
}

// Take returns copies of the calls so far, and begins anew without missing one.
func (t *Traffic) Take() (all servicelog.Calls) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.calls {
		all = append(all, new(c.Call))
	}
	t.begin()
	return all
}

// Generalize sets a function for [servicelog.Call.Generalize], which all further calls get.
func (t *Traffic) Generalize(f func(pattern string) string) { t.update(func() { t.generalize = f }) }

// Now returns the time of the story, in nanoseconds.
func (t *Traffic) Now() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.now()
}

func (t *Traffic) now() int64 { return int64(time.Since(t.began)) }

// News receives when a call has been stopped, and after Wake.
func (t *Traffic) News() <-chan struct{} { return t.news }

// Wake makes News receive.
func (t *Traffic) Wake() {
	select {
	case t.news <- struct{}{}:
	default:
	}
}

// Tap returns the tap for a new connection, or nil if it is not a copy's.
func (t *Traffic) Tap(l proxy.Link) proxy.Tap {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.copies, l.Source) {
		return nil
	}
	t.connections++
	x, first := &connection{Link: l, number: t.connections, decoder: protocol.NewDecoder()}, true
	x.decoder.Remember(t.scripts)
	x.decoder.Ignore(zookeeper.Name) // stored stories name each of its chunks "message"
	t.setups[x] = time.Now()         // some servers speak first
	return func(up bool, data []byte) (stops []proxy.Stop, _ bool) {
		t.mu.Lock()
		defer t.mu.Unlock()
		if first { // only a stop gets the scope, which Reset needs
			first, stops = false, []proxy.Stop{{During: func(s *proxy.Scope) { t.update(func() { x.scope = s }) }}}
		}
		messages := x.decoder.Feed(up, data)
		for _, m := range messages {
			c := t.add(x, m)
			if c != nil && up && t.queues.Followed {
				c.Digest = crc32.ChecksumIEEE(data[m.Start:])
			}
			switch rule := t.rules[t.nameOf(x)]; {
			case c == nil || c.gate != nil:
			case t.parks(c, !up):
				stops = append(stops, t.stop(c, data, m.Start))
				t.park(c)
			case rule != nil && rule(c, !up):
				stops = append(stops, t.stop(c, data, m.Start))
			}
		}
		t.followSetup(x, messages)
		return stops, false
	}
}

func (t *Traffic) update(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
}

func (t *Traffic) stop(c *Call, data []byte, offset int) proxy.Stop {
	gate := make(chan struct{})
	c.gate, c.stopped = gate, false
	return proxy.Stop{Offset: offset, During: func(*proxy.Scope) {
		t.update(func() { c.stopped, c.held = true, data[offset:] })
		t.Wake()
		<-gate
	}}
}

// add returns the call that a message begins or answers, or nil.
func (t *Traffic) add(x *connection, m protocol.Message) *Call {
	if x.decoder.Unreadable() != "" {
		m.Shape = fmt.Sprint("connection ", x.number)
	}
	if !m.Request {
		return t.answer(x, m)
	}
	if m.Kind != protocol.Work || m.Facts.Does&^fact.Unanswered == fact.Plumbing {
		return nil
	}
	c := &Call{connection: x, Call: servicelog.Call{
		Copy: t.nameOf(x), Server: x.Target, Data: stage.IsData(x.Target), Connection: x.number,
		Protocol: x.decoder.Protocol(), Encrypted: x.decoder.Unreadable() == stream.Encrypted, Sent: t.now(),
	}}
	if describe(&c.Call, m, t.hide); t.generalize != nil {
		c.Generalize(t.generalize)
	}
	if t.known[x.session()] = true; t.queues.Followed {
		t.followWork(c)
	}
	if c.Role == servicelog.Locks && c.Does.Any(fact.Advisory) && !c.UntilCommit && t.followsPolls && !slices.Contains(t.sessions, x) {
		t.sessions = append(t.sessions, x)
	}
	// Pollers use transactions too, so a commit belongs to whoever has used its connection last.
	ends := c.Role == servicelog.Commits || c.Role == servicelog.Aborts
	c.Background = t.background[c.Shape] != nil && !(ends && x.working) || c.Does.Any(fact.RenewsLease)
	if x.working = !c.Background; x.working {
		t.number(c)
	}
	x.open, t.calls = append(x.open, c), append(t.calls, c)
	return c
}

func (t *Traffic) number(c *Call) {
	key := [3]string{c.Copy, c.Server, c.Command}
	t.counts[key]++
	c.Number = t.counts[key]
}

func (t *Traffic) answer(x *connection, m protocol.Message) (c *Call) {
	// One chunk of an unknown protocol may answer several.
	for c == nil || c.Protocol == "" {
		i := slices.IndexFunc(x.open, func(c *Call) bool { return c.Shape == m.Shape })
		if i < 0 {
			break
		}
		c = x.open[i]
		c.Answered, c.Answer, x.open = t.now(), m.Name, slices.Delete(x.open, i, i+1)
		c.Says, c.Code, c.InTransaction = m.Reply.Says, m.Reply.Code, m.Reply.InTransaction
		c.Interpret()
		t.promote(c)
	}
	return c
}

// Hold sets the rule for the further calls of a copy. Those that are held back stay so.
func (t *Traffic) Hold(name string, rule Rule) { t.update(func() { t.rules[name] = rule }) }

// Held returns the calls of a copy that are stopped. Only their places may be read.
func (t *Traffic) Held(name string) []*Call {
	return t.find(func(c *Call) bool { return c.Copy == name && c.gate != nil && c.stopped })
}

// Sent returns the calls of a copy that a rule chooses. Only their places may be read.
func (t *Traffic) Sent(name string, rule Rule) []*Call {
	return t.find(func(c *Call) bool { return c.Copy == name && (rule(c, false) || rule(c, true)) })
}

func (t *Traffic) find(wanted func(*Call) bool) []*Call {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(t.calls), func(c *Call) bool { return !wanted(c) })
}

// Read returns a call as it is now.
func (t *Traffic) Read(c *Call) (now Call) {
	t.update(func() { now = *c })
	return now
}

// Reconsider lets the calls go on that the current rules would not have held back.
func (t *Traffic) Reconsider() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.calls {
		if rule := t.rules[c.Copy]; c.gate != nil && (rule == nil || !rule(c, c.Answered != 0)) {
			t.pass(c)
			c.Sent, c.HeldUntil = t.now(), 0 // the story has not begun for it
		}
	}
}

// Spoil changes a call that is stopped, so that its server will reject it. It reports whether that is possible.
func (t *Traffic) Spoil(c *Call) (ok bool) {
	t.update(func() { ok = c.gate != nil && c.Answered == 0 && protocol.Spoil(c.Protocol, c.held) })
	return ok
}

// Pass lets one call go on.
func (t *Traffic) Pass(c *Call) { t.update(func() { t.pass(c) }) }

func (t *Traffic) pass(c *Call) {
	if c.gate != nil {
		close(c.gate)
		c.gate, c.held, c.HeldUntil = nil, nil, t.now()
	}
}

// Release removes the rule of a copy, and lets all its calls go on.
func (t *Traffic) Release(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.rules, name)
	for _, c := range t.calls {
		if c.Copy == name {
			t.pass(c)
		}
	}
}

// Reset ends the connection of a call at both ends. What is held back on it is lost.
func (t *Traffic) Reset(of *Call) error {
	var scope *proxy.Scope
	t.update(func() { scope = of.connection.scope })
	_, err := scope.Reset(of.connection.Link) // the mesh calls Tap under its own lock
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.calls {
		if c.connection == of.connection && (c.gate != nil || c.Answered == 0) {
			c.Lost = true
			t.pass(c)
		}
	}
	return err
}

// Calls returns copies of the calls so far, without any role that was learnt. It includes the background if that is asked for.
func (t *Traffic) Calls(background bool) (all servicelog.Calls) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.calls {
		if background || !c.Background {
			all = append(all, new(c.Call))
		}
	}
	return all
}
