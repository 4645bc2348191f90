package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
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
	a := p.seats[i]
	expected := (a.grip.stands() || p.admits(shared)) && a.health.connected()
	if p.rehearsing() {
		if expected {
			p.grant(i, shared, plain)
		}
		if shared && expected && !a.grip.stands() && p.some(isWaiting) {
			p.unknown = true // a writer that waits may keep new readers out
		}
		return
	}
	var within time.Duration
	undisturbed := p.hurry == 0 && p.hits == nil && !p.lagging
	if expected && undisturbed {
		within = p.grace()
	}
	if !p.take(i, shared, within) && within > 0 {
		p.outlived = p.outlived || p.some(func(a seat) bool { return a.grip == expired && a.health == up })
	}
}

// take asks for the lock until it is granted or the time is over, and then writes.
func (p *player) take(i int, shared bool, within time.Duration) (granted bool) {
	tries, work := 0, p.repeat(acquire(p.key, shared, 0), within)
	p.begin(i, func(ask asker) history.Event {
		return work(func(r client.Request) history.Event { tries++; return ask(r) })
	}, func(answer history.Event) {
		granted, p.retried = p.accept(i, answer, shared, plain), p.retried || tries > 1
	})
	if p.await(i, within) && granted {
		p.write(i)
	}
	return granted
}

// accept applies the answer to an acquire, and reports whether it is a grant.
func (p *player) accept(i int, answer history.Event, shared bool, how past) bool {
	if p.seats[i].health == down || answer.Type != history.OK {
		return false
	}
	p.noteTakeover(i)
	p.grant(i, shared, how)
	p.cast[i].mayLose = p.cast[i].mayLose && p.wasHit() || !p.seats[i].health.connected()
	p.noteLease(i, answer)
	return true
}

// noteTakeover notes that others who believe that they hold the lock may learn of a loss from now on.
func (p *player) noteTakeover(by int) {
	for i, a := range p.seats {
		if i != by && a.grants > 0 && a.grip != superseded {
			p.cast[i].learns = time.Now()
		}
	}
}

// noteLease notes the lease of a grant or a renewal.
func (p *player) noteLease(i int, answer history.Event) {
	p.lease = max(p.lease, min(time.Duration(answer.TTL), 10*p.stage.Lease)) // some locks round leases up
	p.cast[i].since = *p.cast[i].asked.Load()
}

func (p *player) visit(i int) {
	p.try(i, false)
	if p.seats[i].grants > 0 {
		p.release(i)
	}
}

func (p *player) forget(i int) {
	p.try(i, p.seats[i].shared)
	p.unknown = true // a re-entrant lock may or may not count the old grant
}

func (p *player) renew(i int) {
	extend := func() {
		a := &p.seats[i]
		a.grip = holds
		if a.past != several {
			a.past = renewed
		}
	}
	if p.rehearsing() {
		a := p.seats[i]
		if a.grip.stands() {
			extend()
		}
		p.unknown = p.unknown || a.health == apart || a.grip.lost() && p.admits(a.shared) // some locks grant a free lock anew
		return
	}
	p.ask(i, history.Renew, p.key, func(answer history.Event) {
		switch a := &p.seats[i]; {
		case a.grants == 0:
		case answer.Type == history.OK:
			extend()
			p.noteLease(i, answer)
		case a.grip.stands():
			a.grip = expired
		}
	})
	for _, key := range p.cast[i].sample() {
		p.ask(i, history.Renew, key, ignore)
	}
}

func (p *player) check(i int) {
	if p.rehearsing() {
		return
	}
	p.letLearn(i)
	p.ask(i, history.Check, p.key, ignore)
}

// letLearn gives a client that watches its lock in the background the time to learn that it has lost the lock.
func (p *player) letLearn(i int) {
	if a := p.seats[i]; (p.can(client.CanKeep) || p.can(client.CanNotify)) && a.grip == superseded && a.health.connected() {
		leases := 2 * halfLease
		if !p.can(client.CanCheck) {
			leases++ // only its silence shows what it believes
		}
		p.idle(time.Until(p.cast[i].learns.Add(p.leases(leases))), nil)
	}
}

func (p *player) write(i int) {
	if p.writes(p.seats[i]) {
		p.ask(i, history.Write, p.key, ignore)
	}
}

func (p *player) release(i int) {
	a := p.seats[i]
	p.unknown = p.unknown || a.health == apart || a.grants > 1 && a.grip.lost()
	p.ideal.release(i)
	if p.rehearsing() {
		return
	}
	p.cast[i].hasLost = p.cast[i].hasLost || a.grip.lost()
	p.ask(i, history.Release, p.key, ignore)
	if p.seats[i].grants == 0 && len(p.cast[i].others) > 0 {
		p.probe() // the release must have left them alone
		p.releaseOthers(i)
	}
}

// pass lets halves of a lease pass.
func (p *player) pass(halves int) {
	if p.outlasts(halves) {
		p.escalate(reports.LongDelay)
	}
	p.ideal.pass(halves)
	for range halves {
		if !p.rehearsing() && !p.can(client.CanLease) {
			p.renewAll() // no lease is meant to end
		}
		p.idle(p.lease/2+p.briefly(halfLease-0.5), nil)
	}
}

// keep lets a client hold on to the lock for two leases, and probes meanwhile.
func (p *player) keep(i int) {
	const rounds = 6
	renews, before := p.mustRenew(p.seats[i]), p.seats[i]
	for range rounds {
		p.idle(p.leases(renewPause), nil)
		if !p.seats[i].grip.stands() || p.wasHit() {
			break
		}
		p.probe()
		if renews {
			p.renew(i)
		}
	}
	kept := p.seats[i]
	p.ideal.pass(2)
	if kept.grip.stands() {
		kept.past = before.past
	}
	p.seats[i] = kept
}

// mustRenew reports whether a holder keeps the lock only by renewals on request. Without a lease,
// they may be what keeps its session alive.
func (m *ideal) mustRenew(a seat) bool {
	return a.grip.stands() && a.health.connected() && m.can(client.CanRenew) && !m.can(client.CanKeep)
}

// renewAll lets each holder renew the lock, if it must.
func (p *player) renewAll() {
	for i, a := range p.seats {
		if p.mustRenew(a) {
			p.renew(i)
			p.seats[i].past = a.past
		}
	}
}

func (p *player) race(int) {
	p.unknown = true
	racers := p.askers()
	for _, i := range racers {
		p.begin(i, p.repeat(acquire(p.key, false, 0), 0), func(answer history.Event) { p.accept(i, answer, false, plain) })
	}
	for _, i := range racers {
		p.await(i, 0)
	}
}

func (p *player) contend(int) {
	const tries = 40
	p.forgetRelease()
	key, shares := p.key, p.can(client.CanShare)
	for i := range p.cast {
		p.begin(i, func(ask asker) (answer history.Event) {
			for n := range tries {
				shared := shares && (i+n)%2 == 0
				if ask(acquire(key, shared, 0)).Type != history.OK {
					continue
				}
				if p.writes(seat{shared: shared}) {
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
