package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
)

// This file has the waits without a limit. A library often has separate code for a wait with a limit and for one
// without, so the plan tests both.

// blockingMoves returns the moves that wait without a limit. The plan continues such a move only with its sequels.
// Otherwise the plan could test a fault on this waiter alone, and never on a waiter with a limit.
func blockingMoves() []move {
	harms := [][]string{{"die"}, {"reset"}, {"freeze", "outlast"}, {"cut", "outlast"}}
	facesWriter := func(m *ideal.Model, a ideal.Seat) bool {
		return m.Can(client.CanShare) && ideal.FacesHolder(m, a) && !m.Admits(true)
	}
	all := []move{
		{
			name: "block", summary: "waits for the lock without a limit", cost: 1, talks: true, cancellable: true,
			sequels: harms,
			when:    ideal.FacesHolder,
			also:    ideal.Asks,
			effect:  (*ideal.Model).Wait,
			do:      func(p *player, i int) { p.block(i, false) },
		}, {
			name: "block-shared", summary: "waits without a limit for the read lock of a read-write lock", cost: 1, talks: true, cancellable: true,
			sequels: harms,
			when:    facesWriter,
			effect:  (*ideal.Model).WaitShared,
			do:      func(p *player, i int) { p.block(i, true) },
		}, {
			name: "block-long", summary: "does as in `wait-long`, but its acquire has no limit", cost: 1, alone: true,
			when: ideal.FacesHolder,
			do:   func(p *player, i int) { p.waitLong(i, p.block) },
		},
	}
	for i := range all {
		m := &all[i]
		m.needs = client.CanBlock
		m.inProcess = true
		m.ends = true
	}
	return all
}

// block lets a client wait without a limit while the story goes on. If the lock does not declare "block", the client
// waits as in the move wait.
func (p *player) block(i int, shared bool) {
	p.beginWaiting(i, shared, p.repeat(p.lock.blockFor(p.key, shared, p.leases(longWait)), time.Hour))
}

// blockFor returns a request that waits without a limit. If the lock does not declare "block", the request waits
// for up to limit.
func (l *Lock) blockFor(key string, shared bool, limit time.Duration) client.Request {
	if !l.can(client.CanBlock) {
		return l.waitFor(key, shared, limit)
	}
	r := acquire(key, shared, time.Hour)
	r.Block = true
	return r
}
