package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
)

// This file has the moves that use a lock for longer, or more often, without any fault.

// repetitions is how often a move repeats its sequence. It exceeds the usual size of a pool of connections.
const repetitions = 32

// often repeats a sequence for as long as that reports success.
func (p *player) often(sequence func() bool) {
	for range repetitions {
		if !sequence() || p.stopped() || p.unanswered() {
			return
		}
	}
}

// stay lets a holder begin a new lease, if its present one would end.
func (p *player) stay(i int) {
	switch a := p.Seats[i]; {
	case p.MustRenew(a):
		p.renew(i)
	case p.Lapses(a):
		p.release(i)
		p.try(i, a.Shared)
	}
}

// stayInTime is stay for a holder that has used a part of its lease.
func (p *player) stayInTime(i int) {
	if time.Since(p.cast[i].since) > p.leases(shortWait) {
		p.stay(i)
	}
}

func (p *player) visitOften(i int) {
	p.often(func() bool {
		p.try(i, false)
		if p.Seats[i].Grants == 0 {
			return false
		}
		p.release(i)
		return true
	})
}

// Times of a long hold.
const (
	readingPause = 1.0 / 16 // as a part of a lease: between two looks at the server
	longHold     = 12       // leases

	usualHold   = 6 * time.Second  // limits the hold
	longestHold = 24 * time.Second // limits it if the lease can be read: a trend needs many renewals
)

// renewOften lets a lease be renewed many times, and reads from the servers what each renewal has left.
func (p *player) renewOften(i int) {
	g := p.gaugeOf(i)
	if p.Can(client.CanKeep) {
		p.holdLong(i, g)
	}
	if !p.Can(client.CanRenew) {
		return
	}
	p.often(func() bool {
		if g != nil {
			p.idle(p.leases(readingPause), nil) // a renewal that extends nothing then shows
		}
		r := renewal{from: time.Now(), call: history.Renew}
		p.renew(i)
		r.to = time.Now()
		renewed := p.Seats[i].Grip.Stands() && p.cast[i].since.After(r.from)
		if g != nil && renewed && !p.Can(client.CanKeep) {
			g.note(r, g.expiry())
		}
		return p.Seats[i].Grip.Stands()
	})
}

// holdLong lets a library renew in the background for many leases, and then uses the lock. g may be nil.
func (p *player) holdLong(i int, g *gauge) {
	limit := usualHold
	if g != nil {
		limit = longestHold
	}
	end := time.Now().Add(max(p.leases(2), min(p.leases(longHold), limit)))
	if g != nil {
		g.followRenewals(func() bool {
			p.idle(p.briefly(readingPause), nil)
			return time.Now().Before(end) && !p.stopped()
		})
	}
	p.idle(time.Until(end), nil)
	if p.Seats[i].Grants > 0 {
		p.use(i)
	}
}

func (p *player) reenterOften(i int) {
	p.often(func() bool {
		p.try(i, p.Seats[i].Shared)
		if p.Seats[i].Grants < 2 {
			return false
		}
		p.release(i)
		return p.Seats[i].Grip.Stands()
	})
}

func (p *player) giveUpOften(i int) {
	holder := p.FitHolders()[0]
	var wait time.Duration
	if p.Can(client.CanWait) {
		wait = 5 * time.Millisecond
	}
	p.often(func() bool {
		p.giveUpAfter(i, wait)
		p.stayInTime(holder)
		return p.Seats[i].Grip.Free() && p.Seats[holder].Grip.Stands()
	})
}

// queueOften passes the lock from waiter to waiter, so that the queue is never empty. Client i waits at the end.
func (p *player) queueOften(i int) {
	for _, waiter := range p.Askers() {
		p.wait(waiter, false)
	}
	passOn := func() bool {
		holders := p.FitHolders()
		if len(holders) != 1 {
			return false
		}
		p.release(holders[0])
		p.handOver()
		if p.Admits(false) {
			return false
		}
		p.wait(holders[0], false)
		return true
	}
	p.often(passOn)
	if ideal.IsFit(p.Seats[i]) {
		passOn()
	}
}

// waitLong lets a client wait for as long as the holder can stay, up to four leases, and then use its grant.
func (p *player) waitLong(i int, wait func(i int, shared bool)) {
	holder := p.FitHolders()[0]
	p.use(holder) // shows that these calls work without a wait
	wait(i, false)
	p.notePolling(i, holder, func() {
		if ideal.CanKeep(&p.Model, p.Seats[holder]) {
			p.keep(holder)
			p.keep(holder)
		} else {
			p.pass(1)
		}
	})
	p.release(holder)
	p.handOver()
	p.useAWhile(i)
}

// nest lets a holder take a second lock and release it, and then use the first.
func (p *player) nest(i int) {
	if p.takeInner(i) {
		p.releaseOthers(i)
		p.useAWhile(i)
	}
}

// chain lets a holder take a second lock and release the first. The story goes on with the second.
func (p *player) chain(i int) {
	if !p.takeInner(i) {
		return
	}
	m := p.cast[i]
	p.key, m.others[0] = m.others[0], p.key
	p.Seats[i].Shared = false
	p.releaseOthers(i)
	p.useAWhile(i)
}

// takeInner lets a holder use its lock and take one more. It reports whether the holder has both.
func (p *player) takeInner(i int) bool {
	p.use(i) // shows that these calls work by themselves
	p.takeMore(i, []string{p.key + "-inner"})
	return len(p.cast[i].others) > 0
}

// use lets a holder make each call that its lock has, because a flaw may break only one of them.
func (p *player) use(i int) {
	if p.Can(client.CanRenew) {
		p.renew(i)
	}
	if p.Can(client.CanCheck) {
		p.check(i)
	}
	p.probe()
}

// useAWhile lets a client use the lock if it has it. One that renews in the background keeps it for over a lease.
func (p *player) useAWhile(i int) {
	if p.Seats[i].Grants == 0 {
		return
	}
	p.probe() // first, because a renewal could hide that the grant has expired
	p.use(i)
	p.write(i)
	if p.Can(client.CanKeep) {
		p.pass(2)
	}
}
