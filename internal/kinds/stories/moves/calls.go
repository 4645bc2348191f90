package moves

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// call is the work of a client: one request, or several in a row.
type call struct {
	before *call // the client's work that was still open, or nil
	done   chan struct{}
	answer history.Event
	then   func(history.Event)

	cancelled atomic.Bool // it asks for no further lock
}

// request is one request of a call.
type request struct {
	sent time.Time
	wait time.Duration // for how long the client may wait for the lock
	done chan struct{}
	ok   bool // valid when done is closed
}

// apply passes on the answers of a call that is done, in order.
func (c *call) apply() {
	if c.before != nil {
		c.before.apply()
	}
	c.then(c.answer)
}

// asker sends a request, and returns the answer. The answer has no type if the client or the story
// has ended.
type asker func(client.Request) history.Event

// begin lets a client work in the background, after the work that it has not finished yet. collect
// calls then with the result. The client's field asked has the time from which a lease in its last answer
// counts: that of the request or, after a wait, that of the answer.
func (p *player) begin(i int, work func(asker) history.Event, then func(history.Event)) {
	if p.stopped() {
		return
	}
	m := p.cast[i]
	c := &call{before: m.open, done: make(chan struct{}), then: then}
	a := p.stage.Client(m.name)
	m.open = c
	p.calls.Go(func() {
		defer close(c.done)
		if c.before != nil {
			<-c.before.done
		}
		c.answer = work(func(r client.Request) history.Event {
			if c.cancelled.Load() && r.F == history.Acquire {
				return history.Event{}
			}
			if r.F == history.Write {
				r.Value = fmt.Sprintf("%s-%d", m.name, p.writes.Add(1))
			} else {
				r.Timeout = p.callLimit.Milliseconds()
			}
			m.asked.Store(new(time.Now()))
			open := &request{sent: time.Now(), wait: time.Duration(r.Wait) * time.Millisecond, done: make(chan struct{})}
			m.pending.Store(open)
			defer close(open.done)
			defer m.pending.Store(nil)
			pending, err := a.Invoke(p.ctx, r)
			if err != nil {
				return history.Event{} // collect finds out why
			}

			answer, err := pending.Wait(p.ctx)
			if err != nil {
				return history.Event{}
			}
			open.ok = answer.Type == history.OK
			if answer.Type == history.Info {
				m.noteException(r.F, time.Since(open.sent))
			}
			if r.F == history.Acquire && open.ok {
				p.lastGranted.Store(m)
			}
			if r.Wait > 0 {
				m.asked.Store(new(time.Now()))
			}
			return answer
		})
	})
}

// answerTimeout is how long an undisturbed client may take for an answer.
const answerTimeout = 10 * time.Second

// await waits for the work of a client that should take about as long as expected. If that takes
// much longer, as it may under a fault, the work stays open, and await returns false.
func (p *player) await(i int, expected time.Duration) bool {
	patience := answerTimeout + p.callLimit
	if p.disturbed() {
		patience = cmp.Or(p.hurry, p.lease)
	} else if p.Lagging {
		patience = replicaPatience
	}
	if c := p.cast[i].open; c != nil {
		p.idle(expected+patience, c.done)
	}
	p.Doubt(p.cast[i].open != nil)
	return p.cast[i].open == nil
}

// awaitOrRelease awaits the acquire of a probe or a warm-up. If the grant comes after the wait, the
// client releases the lock at once. The state does not record such a grant, so the story could
// otherwise tell the client to acquire a lock that it holds.
func (p *player) awaitOrRelease(i int, key string) bool {
	if p.await(i, 0) {
		return true
	}
	late := p.cast[i].open
	p.begin(i, func(ask asker) history.Event {
		if late.answer.Type != history.OK {
			return late.answer
		}
		return ask(client.Request{F: history.Release, Key: key})
	}, ignore)
	return false
}

// disturbed reports whether a fault in effect may keep a client from answering.
func (p *player) disturbed() bool {
	return p.hurry > 0 || p.Some(func(a ideal.Seat) bool { return a.Health.Stalled() })
}

// ask lets a client make one request, and calls then with the answer.
func (p *player) ask(i int, f, key string, then func(history.Event)) {
	p.begin(i, func(ask asker) history.Event { return ask(client.Request{F: f, Key: key}) }, then)
	p.await(i, 0)
}

// ignore is for answers that change no state.
func ignore(history.Event) {}

// idle waits for some time, or until done is closed. It handles the awaited message if that comes.
func (p *player) idle(d time.Duration, done <-chan struct{}) {
	began := time.Now()
	timer := time.NewTimer(d)
	defer timer.Stop()
	for waiting := p.err == nil; waiting; {
		select {
		case hit := <-p.hits:
			p.hits = nil
			p.atHit(hit)
			waiting = done != nil // a pause is over by now, but an answer may still come
			began = time.Now()
			timer.Reset(d)
		case <-done:
			waiting = false
			if p.disturbed() {
				p.pauses.Add(began, d) // the fault has decided when the answer came
			}
		case <-timer.C:
			waiting = false
			p.pauses.Add(began, d)
		case <-p.ctx.Done():
			waiting = false
		}
	}
	p.collect()
}

// sleep pauses the work of a client. It reports whether the story goes on.
func (p *player) sleep(d time.Duration) bool { return sleep.For(p.ctx, d) }

// collect applies the answers that have come, and notices leases and clients that have ended.
func (p *player) collect() {
	p.noteLapses()
	for i, m := range p.cast {
		if c := m.open; c != nil {
			select {
			case <-c.done:
				m.open = nil
				c.apply()
			default:
			}
		}
		if m.isThread {
			continue // it ends with the first client of its process
		}
		a := p.stage.Client(m.name)
		switch err := a.Err(); {
		case err == nil || p.seat(i).Health == ideal.Down:
		case !a.Ended(err):
			p.fail(err)
		case !a.Can(client.CanExit) || i >= ideal.Players:
			p.fail(record.Inconclusive(errors.New(m.name + " ended before the story did"))) // the verdict decides whether it crashed
		default:
			p.bury(i)
			p.Unknown = true
		}
	}
}

// repeat returns work that makes a request until it succeeds or the time is over.
func (p *player) repeat(r client.Request, within time.Duration) func(asker) history.Event {
	end := time.Now().Add(within)
	pause := p.briefly(tryPause)
	return func(ask asker) history.Event {
		for {
			last := !time.Now().Before(end)
			answer := ask(r)
			decided := answer.Type == history.OK || answer.Type == ""
			if decided || last || !p.sleep(pause) {
				return answer
			}
		}
	}
}
