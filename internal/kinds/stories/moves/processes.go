package moves

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the moves that end and start the processes of clients.

func (p *player) die(i int) {
	if !p.rehearsing() {
		p.mend(i)
		p.heal(p.inject(kill, nil, []string{p.cast[i].name}))
	}
	p.bury(i)
	p.await(i, 0)
}

// bury notes that the process of a client has ended.
func (p *player) bury(i int) {
	for other := range p.seats {
		if !p.shareProcess(i, other) {
			continue
		}
		p.stopRenewals(other)
		left := p.end(other)
		if p.rehearsing() {
			continue
		}
		p.cast[other].others = nil
		if left {
			p.leftSince = p.cast[other].since
		}
	}
}

func (p *player) shutDown(i int) {
	held := p.seats[i].grants > 0
	p.bury(i)
	if !p.rehearsing() {
		p.fail(p.stage.ShutDown(p.ctx, p.cast[i].name))
		p.await(i, 0)
	}
	if !held || !p.can(client.CanLease) {
		return
	}
	if !p.can(client.CanShutDown) {
		p.unknown = true // it may release without having promised to
		return
	}
	// The lock must be free long before the lease would have ended.
	p.left = seat{}
	if others := p.askers(); len(others) > 0 && p.admits(false) && !p.some(isWaiting) {
		p.visit(others[0])
	}
}

func (p *player) dieSharing(i int) {
	p.die(i)
	if p.unknown = true; !p.rehearsing() && len(p.fitHolders()) > 0 {
		p.outlive(p.fitHolders()[0])
	}
}

// outlive keeps a lock in use until the grant of a dead client must be gone. The use must not have extended
// that grant, so other clients must then get the permits that are left, or a writer the lock.
func (p *player) outlive(i int) {
	end := time.Now().Add(verdict.Patience(p.lease, false))
	for last := false; !last && p.seats[i].grip.stands() && !p.stopped(); last = time.Now().After(end) {
		p.idle(p.leases(renewPause), nil)
		p.stay(i)
	}
	if p.Permits > 1 {
		return // the probe after each move takes all free permits
	}
	p.release(i)
	if rivals := p.rivalsOf(i); len(rivals) > 0 {
		p.try(rivals[0], false)
	}
}

// start starts the process of a client again. Holders keep the lock meanwhile, if they can.
func (p *player) start(i int) {
	if !p.rehearsing() {
		p.await(i, answerTimeout)
		p.renewAll()
		p.mend(i)
		p.fail(p.startAgain(p.cast[i].name))
	}
	for other := range p.seats {
		if p.shareProcess(i, other) {
			p.seats[other] = seat{}
		}
	}
	if p.left.grip.stands() { // nobody knows how much of its lease the start has taken
		p.probe()
		p.pass(2)
	}
}

// startAgain starts a process as a supervisor does. Its client may fail to connect while the
// servers recover from a fault.
func (p *player) startAgain(who string) error {
	for end := time.Now().Add(p.patience()); ; {
		last := !p.broken || !time.Now().Before(end)
		if err := p.stage.StartAgain(p.ctx, who); err == nil || last || !p.sleep(p.leases(halfLease)) {
			return err
		}
	}
}

func (p *player) startCutOff(i int) { p.startWithoutServers(i, func() { p.refuse(i) }) }

func (p *player) startFirst(i int) {
	p.prepareRestart()
	p.startWithoutServers(i, func() { p.cast[i].fault = p.inject(outage, nil, p.Servers) })
}

// startWithoutServers starts the process of a client under a fault that keeps it from all servers, and
// lets it ask for the lock. A correct client may refuse to start, or wait for its servers. It is then
// started again after the fault.
func (p *player) startWithoutServers(i int, harm func()) {
	p.unknown = true
	if p.rehearsing() {
		return
	}
	p.await(i, answerTimeout)
	p.renewAll()
	p.mend(i)
	harm()
	p.seats[i].health = down
	began := time.Now()
	within := checker.Recovery + 2*p.stage.Client(p.cast[i].name).StartCost()
	starting, cancel := context.WithTimeout(p.ctx, within)
	defer cancel()
	if p.stopped() || p.stage.StartAgain(starting, p.cast[i].name) != nil {
		p.pauses.Add(began, within)
		p.start(i)
		return
	}
	p.seats[i] = seat{health: apart}
	p.take(i, false, 0)
	p.mend(i)
}
