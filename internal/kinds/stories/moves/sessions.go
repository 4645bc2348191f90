package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the moves in which a waiter loses its session, and must find its place in the queue again.

// absence is the time, in leases, for which the waiter reaches no server. Libraries give up a session within two leases.
const absence = 3

// missTurn cuts a waiter off until the servers may have removed all traces of the lock.
func (p *player) missTurn(i int) {
	p.waitThrough(i, func(holder int) {
		p.cut(i)
		p.release(holder)
		p.idle(p.leases(absence), nil)
		p.mend(i)
	})
}

// waitOut stops the servers. They come back with the sessions that their clients have given up.
func (p *player) waitOut(i int) {
	p.waitThrough(i, func(holder int) {
		p.prepareRestart()
		down := p.inject(outage, nil, p.lock.Servers)
		p.idle(p.leases(absence), nil)
		p.heal(down)
		p.release(holder)
	})
	if p.Seats[i].Grants > 0 { // until then, the outage excuses a holder that has not noticed a loss
		p.idle(time.Until(p.calmSince.Add(checker.Recovery)), nil)
		p.useAWhile(i)
	}
}

// waitThrough lets a client wait during a fault that ends with a free lock, and then use its grant. One call covers
// the whole time, and no other client asks meanwhile, because any new request might repair the queue.
func (p *player) waitThrough(i int, harm func(holder int)) {
	holder := p.FitHolders()[0]
	limit := p.leases(absence+1) + checker.HangLimit(p.lease) + verdict.Patience(p.lease, true)
	p.waitUpTo(i, false, limit)
	p.idle(p.briefly(halfLease), nil) // joining a queue may take several calls
	harm(holder)
	p.awaitAny([]int{i}, limit)
	p.useAWhile(i)
}
