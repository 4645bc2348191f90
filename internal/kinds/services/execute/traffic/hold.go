package traffic

import (
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Rule reports whether to hold back c. With reply set, it decides about the reply to c instead.
// A rule runs under the lock of the [Traffic], so it must not call methods that take this lock.
type Rule func(c *Call, reply bool) bool

// rules has the rule of each copy. A missing or nil rule holds nothing.
type rules map[string]Rule

// hold reports whether the rule of the named copy holds back c or its reply.
func (r rules) hold(name string, c *Call, reply bool) bool {
	rule := r[name]
	return rule != nil && rule(c, reply)
}

// keepHolding reports whether the current rule holds back c, which is already waiting at its gate.
func (r rules) keepHolding(c *Call) bool { return r.hold(c.Copy, c, c.Answered != 0) }

// Hold sets the rule for the future calls of the named copy. Calls that are already held stay held.
func (t *Traffic) Hold(name string, rule Rule) {
	t.locked(func() { t.rules[name] = rule })
}

// Held returns the live calls of the named copy that have stopped in the proxy.
func (t *Traffic) Held(name string) []*Call {
	t.mu.Lock()
	defer t.mu.Unlock()
	return where(t.log.calls, func(c *Call) bool { return c.Copy == name && c.gate != nil && c.stopped })
}

// Sent returns the live calls of the named copy that match rule, whether they are held or not.
func (t *Traffic) Sent(name string, rule Rule) []*Call {
	t.mu.Lock()
	defer t.mu.Unlock()
	return where(t.log.calls, func(c *Call) bool { return c.Copy == name && (rule(c, false) || rule(c, true)) })
}

// Reconsider releases the held calls that the current rules do not match.
// Their wait was no part of the story, so the log shows these calls as just sent and never held.
func (t *Traffic) Reconsider() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.log.calls {
		if c.gate != nil && !t.rules.keepHolding(c) {
			t.log.pass(c)
			c.Sent = t.log.now()
			c.HeldUntil = 0
		}
	}
}

// Spoil corrupts a held call, so that the server will reject the call. It reports whether that was possible.
func (t *Traffic) Spoil(c *Call) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c.gate == nil || c.Answered != 0 {
		return false
	}
	return protocol.Spoil(c.Protocol, c.held)
}

// Pass lets c go on. It does nothing if c is not held.
func (t *Traffic) Pass(c *Call) {
	t.locked(func() { t.log.pass(c) })
}

// Release removes the rule of the named copy, and lets all held calls of that copy go on.
func (t *Traffic) Release(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.rules, name)
	for _, c := range t.log.calls {
		if c.Copy == name {
			t.log.pass(c)
		}
	}
}

// Reset ends the connection of call at both ends. All held or unanswered calls on that connection are marked as lost.
func (t *Traffic) Reset(call *Call) error { return t.reset(call.connection) }

// reset ends conn. The caller must not hold t.mu: the proxy calls Tap under its own lock, so the two could deadlock.
func (t *Traffic) reset(conn *connection) error {
	var scope *proxy.Scope
	t.locked(func() { scope = conn.scope })
	_, err := scope.Reset(conn.Link)

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.log.calls {
		if c.connection == conn && (c.gate != nil || c.Answered == 0) {
			c.Lost = true
			t.log.pass(c)
		}
	}
	return err
}

// stop gives c a gate, and returns a stop that makes the proxy wait at that gate before it forwards data[offset:].
// The caller must hold t.mu.
func (t *Traffic) stop(c *Call, data []byte, offset int) proxy.Stop {
	gate := make(chan struct{})
	c.gate = gate
	c.stopped = false
	wait := func(*proxy.Scope) {
		t.locked(func() {
			c.stopped = true
			c.held = data[offset:]
		})
		t.Wake()
		<-gate
	}
	return proxy.Stop{Offset: offset, During: wait}
}

// pass lets c through its gate, if it has one, and logs when the hold ended.
func (l *callLog) pass(c *Call) {
	if c.gate == nil {
		return
	}
	close(c.gate)
	c.gate = nil
	c.held = nil
	c.HeldUntil = l.now()
}
