package moves

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
)

// wait lets a client wait for the lock while the story goes on.
func (p *player) wait(i int, shared bool) { p.waitUpTo(i, shared, p.leases(longWait)) }

// waitUpTo is wait, with the time after which the client asks again.
func (p *player) waitUpTo(i int, shared bool, limit time.Duration) {
	p.beginWaiting(i, shared, p.repeat(p.lock.waitFor(p.key, shared, limit), time.Hour))
}

// waitFor returns a request that waits for up to limit. It only tries if the lock cannot wait.
func (l *Lock) waitFor(key string, shared bool, limit time.Duration) client.Request {
	if !l.can(client.CanWait) {
		limit = 0
	}
	return acquire(key, shared, limit)
}

// waitOnce is wait for a client that walks away after an error, as most applications do.
func (p *player) waitOnce(i int) {
	if !p.Seats[i].Grip.Free() {
		return // its warm-up has got the lock
	}
	p.beginWaiting(i, false, p.repeat(acquire(p.key, false, p.leases(longWait)), 0))
	if !p.wasHit() {
		p.idle(p.briefly(renewPause), nil) // a slow client needs time to send all calls of its wait
	}
}

// warmUpWaiting waits briefly, so that the client loads its Redis scripts for waiting. Otherwise the story
// might withhold a NOSCRIPT error instead of the real answer.
func (p *player) warmUpWaiting(i int) { p.giveUpAfter(i, p.briefly(tryPause)) }

// beginWaiting makes a client a waiter until its work has ended.
func (p *player) beginWaiting(i int, shared bool, work func(asker) history.Event) {
	p.Queue(i, shared)
	p.begin(i, work, func(answer history.Event) {
		if a := &p.Seats[i]; a.Grip == ideal.Waits {
			*a = ideal.Seat{Health: a.Health}
			p.accept(i, answer, shared, ideal.Waited)
		}
	})
	p.idle(p.briefly(tryPause), nil) // nothing shows when a server has queued a waiter
}

// handOver gives a free lock to those who wait for it.
func (p *player) handOver() {
	for p.hurry == 0 {
		next := p.NextWaiters()
		if len(next) == 0 {
			return
		}
		if !p.awaitAny(next, p.lease+p.grace()) {
			p.Unknown = true
			return
		}
	}
}

// awaitAny reports whether one of some waiting clients got an answer in time.
func (p *player) awaitAny(clients []int, within time.Duration) bool {
	answered := func(i int) bool { return p.Seats[i].Grip != ideal.Waits }
	for end := time.Now().Add(within); time.Now().Before(end) && !p.stopped(); {
		var done <-chan struct{}
		if c := p.cast[clients[0]].open; c != nil {
			done = c.done
		}
		p.idle(p.briefly(tryPause), done)
		if slices.ContainsFunc(clients, answered) {
			return true
		}
	}
	return false
}

func (p *player) giveUp(i int) { p.giveUpAfter(i, p.leases(shortWait)) }

func (p *player) giveUpAfter(i int, wait time.Duration) {
	request := acquire(p.key, false, wait)
	p.begin(i, func(ask asker) history.Event {
		answer := ask(request)
		if answer.Type == history.Info && wait > 0 { // the limit may have come during a request, which seldom happens twice
			return ask(request)
		}
		return answer
	}, func(answer history.Event) { p.accept(i, answer, false, ideal.Waited) })
	p.idle(wait, nil)
	p.await(i, 0)
}
