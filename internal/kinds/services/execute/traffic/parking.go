package traffic

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// parking delays queued work until a story admits it. Otherwise chance would decide when a worker or a timer runs.
// Parking differs from a hold: no story has chosen the call, and no history shows the wait.
type parking struct {
	mu    *sync.Mutex // the lock of the Traffic
	log   *callLog
	rules rules
	work  *workTracker

	closed  map[string]bool // the copies whose work must wait
	calls   []*Call
	pins    int  // no parked call times out while this count is positive
	overdue bool // work has been admitted automatically since the last Park
}

// Park parks the queued work of all copies from now on. overdue is true if parked work has been admitted automatically
// since the last Park, or if a call has been parked for more than half of [servicelog.LongestParking].
func (t *Traffic) Park() (overdue bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range t.copies.names {
		t.parking.closed[name] = true
	}
	expiresSoon := func(c *Call) bool { return time.Since(c.parkedAt) > servicelog.LongestParking/2 }
	overdue = t.parking.overdue || slices.ContainsFunc(t.parking.calls, expiresSoon)
	t.parking.overdue = false
	return overdue
}

// Pin keeps parked calls from timing out, until unpin is called.
func (t *Traffic) Pin() (unpin func()) {
	t.locked(func() { t.parking.pins++ })
	return func() {
		t.locked(func() { t.parking.pins-- })
	}
}

// Admit lets the named copies do their queued work, until the next Park.
func (t *Traffic) Admit(names ...string) {
	t.locked(func() { t.parking.admit(names...) })
}

// Parked reports whether the named copy has a parked call. If begun is true, polls that have not found work yet do not count.
func (t *Traffic) Parked(name string, begun bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.parking.calls, func(c *Call) bool {
		ignored := begun && c.Background
		return c.Copy == name && !ignored
	})
}

// Drop discards the parked calls of the named copy, and resets their connections. Call it when that copy has ended.
func (t *Traffic) Drop(name string) error {
	var dropped []*Call
	t.locked(func() {
		dropped = where(t.parking.calls, func(c *Call) bool { return c.Copy == name })
		for _, c := range dropped {
			t.parking.unpark(c)
		}
	})
	var err error
	for _, c := range dropped {
		err = errors.Join(err, t.Reset(c))
	}
	return err
}

// mustPark reports whether c, or the reply to c, begins work that has to wait.
func (p *parking) mustPark(c *Call, reply bool) bool {
	return p.closed[c.Copy] && p.work.queues.Defers && p.work.beginsWork(c, reply)
}

// park takes c, which must have a gate, out of the log. A timeout admits the call before its client would give up.
func (p *parking) park(c *Call) {
	c.parkedAt = time.Now()
	p.calls = append(p.calls, c)
	p.log.remove(c)
	time.AfterFunc(servicelog.LongestParking, func() { p.expire(c) })
}

// unpark moves c back into the log. The call still waits at its gate.
func (p *parking) unpark(c *Call) {
	p.calls = without(p.calls, c)
	p.log.add(c)
}

// expire admits the copy of c if c is still parked. It runs on a timer, so it takes the lock itself.
func (p *parking) expire(c *Call) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.calls, c) {
		return
	}
	// A poll that was parked before a request must not slip in between that request and the next.
	maySlipIn := c.Background && time.Since(p.work.lastRequest) < servicelog.LongestParking
	if p.pins > 0 || maySlipIn {
		time.AfterFunc(servicelog.LongestParking/10, func() { p.expire(c) })
		return
	}
	p.overdue = true
	p.admit(c.Copy)
}

// makeWayFor admits the copy of c if a parked call blocks the connection of c.
// That happens when the requests of a copy share one connection with its timers.
func (p *parking) makeWayFor(c *Call) {
	blocks := func(parked *Call) bool { return parked.connection == c.connection }
	if !servicelog.IsCompanion(c.Copy) && slices.ContainsFunc(p.calls, blocks) {
		p.overdue = true
		p.admit(c.Copy)
	}
}

// admit ends the parking of the named copies. Their parked calls count as just sent, so a rule may still hold them back.
func (p *parking) admit(names ...string) {
	for _, name := range names {
		delete(p.closed, name)
	}
	for _, c := range slices.Clone(p.calls) {
		if p.closed[c.Copy] {
			continue
		}
		p.unpark(c)
		c.Sent = p.log.now()
		if c.Answered != 0 {
			c.Answered = c.Sent
		}
		if !p.rules.keepHolding(c) {
			p.log.pass(c)
			c.HeldUntil = 0
		}
	}
}
