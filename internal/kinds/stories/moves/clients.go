package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/reports"
)

// Times of a story, as parts of a lease.
const (
	halfLease  = 0.55 // two of them outlast a lease
	shortWait  = 0.2
	tryPause   = 0.08 // between the tries of a client that keeps asking
	renewPause = 0.35
	safeLease  = 0.95 // for so long, the state relies on a lease
	mostPause  = 0.8  // a story that pauses for so long cannot expect a lease to last
	longWait   = 8    // a client that waits asks again after so many leases
)

func (p *player) leases(n float64) time.Duration { return time.Duration(n * float64(p.lease)) }

// briefly is leases for a time that need not grow with a long lease. Some flaws last for a fixed time, such as one
// tick of a library's timer, and a story that looked less often would miss them.
func (p *player) briefly(n float64) time.Duration {
	return time.Duration(n * float64(min(p.lease, LongLease)))
}

// grace is how long a lock that should be free may still be refused. Some servers look for expired
// leases and ended sessions only now and then.
func (p *player) grace() time.Duration { return p.lease/2 + time.Second }

func acquire(key string, shared bool, wait time.Duration) client.Request {
	r := client.Request{F: history.Acquire, Key: key, Wait: wait.Milliseconds()}
	if shared {
		r.Mode = client.Shared
	}
	return r
}

// try asks for the lock once. It asks for a little longer if the lock should be free.
func (p *player) try(i int, shared bool) {
	var within time.Duration
	undisturbed := p.hurry == 0 && p.hits == nil && !p.Lagging
	if p.WouldGrant(i, shared) && undisturbed {
		within = p.grace()
	}
	if !p.take(i, shared, within) && within > 0 {
		p.outlived = p.outlived || p.Some(func(a ideal.Seat) bool { return a.Grip == ideal.Expired && a.Health == ideal.Up })
	}
}

// take asks for the lock until it is granted or the time is over, and then writes.
func (p *player) take(i int, shared bool, within time.Duration) (granted bool) {
	tries := 0
	work := p.repeat(acquire(p.key, shared, 0), within)
	p.begin(i, func(ask asker) history.Event {
		return work(func(r client.Request) history.Event {
			tries++
			return ask(r)
		})
	}, func(answer history.Event) {
		granted = p.accept(i, answer, shared, ideal.Plain)
		p.retried = p.retried || tries > 1
	})
	if p.await(i, within) && granted {
		p.write(i)
	}
	return granted
}

// accept applies the answer to an acquire, and reports whether it is a grant.
func (p *player) accept(i int, answer history.Event, shared bool, how ideal.Past) bool {
	if p.Seats[i].Health == ideal.Down || answer.Type != history.OK {
		return false
	}
	p.noteTakeover(i)
	p.Grant(i, shared, how)
	p.cast[i].mayLose = p.cast[i].mayLose && p.wasHit() || !p.Seats[i].Health.Connected()
	p.noteLease(i, answer)
	return true
}

// noteTakeover notes that others who believe that they hold the lock may learn of a loss from now on.
func (p *player) noteTakeover(by int) {
	for i, a := range p.Seats {
		if i != by && a.Grants > 0 && a.Grip != ideal.Superseded {
			p.cast[i].learns = time.Now()
		}
	}
}

// noteLease notes the lease of a grant or a renewal.
func (p *player) noteLease(i int, answer history.Event) {
	p.lease = max(p.lease, min(time.Duration(answer.TTL), 10*p.stage.Lease)) // some locks round leases up
	m := p.cast[i]
	m.since = *m.asked.Load()
	m.declared = p.lease
	if answer.TTL > 0 && answer.F == history.Renew {
		m.declared = time.Duration(answer.TTL)
	} else if answer.TTL > 0 { // the history has what was left of the lease at the answer
		answered := time.Now().Add(time.Duration(answer.Time - p.stage.Events.Now()))
		m.declared = time.Duration(answer.TTL) + max(0, answered.Sub(m.since)).Round(time.Millisecond)
	}
}

func (p *player) visit(i int) {
	p.try(i, false)
	if p.Seats[i].Grants > 0 {
		p.release(i)
	}
}

// forget asks again without a release. A re-entrant lock may or may not count the old grant.
func (p *player) forget(i int) { p.try(i, p.Seats[i].Shared) }

func (p *player) renew(i int) {
	p.ask(i, history.Renew, p.key, func(answer history.Event) {
		switch a := &p.Seats[i]; {
		case a.Grants == 0:
		case answer.Type == history.OK:
			p.Extend(i)
			p.noteLease(i, answer)
		case a.Grip.Stands():
			a.Grip = ideal.Expired
		}
	})
	for _, key := range p.cast[i].sample() {
		p.ask(i, history.Renew, key, ignore)
	}
}

func (p *player) check(i int) {
	p.letLearn(i)
	p.ask(i, history.Check, p.key, ignore)
}

// letLearn gives a client that watches its lock in the background the time to learn that it has lost the lock.
func (p *player) letLearn(i int) {
	watches := p.Can(client.CanKeep) || p.Can(client.CanNotify)
	if a := p.Seats[i]; watches && a.Grip == ideal.Superseded && a.Health.Connected() {
		leases := 2 * halfLease
		if !p.Can(client.CanCheck) {
			leases++ // only its silence shows what it believes
		}
		p.idle(time.Until(p.cast[i].learns.Add(p.leases(leases))), nil)
	}
}

func (p *player) write(i int) {
	if p.Writes(p.Seats[i]) {
		p.ask(i, history.Write, p.key, ignore)
	}
}

func (p *player) release(i int) {
	a := p.Seats[i]
	p.Release(i)
	p.cast[i].hasLost = p.cast[i].hasLost || a.Grip.Lost()
	p.ask(i, history.Release, p.key, ignore)
	if p.Seats[i].Grants == 0 && len(p.cast[i].others) > 0 {
		p.probe() // the release must have left them alone
		p.releaseOthers(i)
	}
}

// pass lets halves of a lease pass.
func (p *player) pass(halves int) {
	p.Pass(halves)
	if p.Delayed {
		p.escalate(reports.LongDelay)
	}
	for range halves {
		if !p.Can(client.CanLease) {
			p.renewAll() // no lease is meant to end
		}
		p.idle(p.lease/2+p.briefly(halfLease-0.5), nil)
	}
}

// keep lets a client hold on to the lock for two leases, and probes meanwhile.
func (p *player) keep(i int) {
	const rounds = 6
	renews := p.MustRenew(p.Seats[i])
	before := p.Seats[i]
	for range rounds {
		p.idle(p.leases(renewPause), nil)
		if !p.Seats[i].Grip.Stands() || p.wasHit() {
			break
		}
		p.probe()
		if renews {
			p.renew(i)
		}
	}
	if p.Seats[i].Grip.Stands() {
		p.Seats[i].Past = before.Past
	}
	p.Keep(i)
}

// renewAll lets each holder renew the lock, if it must.
func (p *player) renewAll() {
	for i, a := range p.Seats {
		if p.MustRenew(a) {
			p.renew(i)
			p.Seats[i].Past = a.Past
		}
	}
}

func (p *player) race(int) {
	racers := p.Askers()
	for _, i := range racers {
		p.begin(i, p.repeat(acquire(p.key, false, 0), 0), func(answer history.Event) { p.accept(i, answer, false, ideal.Plain) })
	}
	for _, i := range racers {
		p.await(i, 0)
	}
}

func (p *player) contend(int) {
	const tries = 40
	p.ForgetRelease()
	key := p.key
	shares := p.Can(client.CanShare)
	for i := range p.cast {
		p.begin(i, func(ask asker) (answer history.Event) {
			for n := range tries {
				shared := shares && (i+n)%2 == 0
				if ask(acquire(key, shared, 0)).Type != history.OK {
					continue
				}
				if p.Writes(ideal.Seat{Shared: shared}) {
					ask(client.Request{F: history.Write, Key: key})
				}
				ask(client.Request{F: history.Release, Key: key})
			}
			return answer
		}, ignore)
	}
	for i := range p.cast {
		p.await(i, answerTimeout)
	}
}
