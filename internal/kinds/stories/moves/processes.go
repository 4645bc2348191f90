package moves

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file has the moves that end and start the processes of clients.

// endsProcesses reports whether a story may end the process of a client.
func endsProcesses(sc *scenarios.Scenario) bool {
	return slices.ContainsFunc(sc.Moves, func(m scenarios.Move) bool {
		hasFaults := m.Program != nil && len(m.Program.Faults) > 0
		return hasFaults || m.At.Fault == kill.kind || find(m.Name).endsProcess()
	})
}

func (p *player) die(i int) {
	p.mend(i)
	p.heal(p.inject(kill, nil, []string{p.cast[i].name}))
	p.bury(i)
	p.await(i, 0)
}

// bury notes that the process of a client has ended.
func (p *player) bury(i int) {
	for _, other := range p.Process(i) {
		p.stopRenewals(other)
		p.cast[other].others = nil
		if left := p.End(other); left {
			p.leftSince = p.cast[other].since
		}
	}
}

func (p *player) shutDown(i int) {
	held := p.Seats[i].Grants > 0
	p.close(i)
	if held {
		p.visitAfterExit()
	}
}

func (p *player) close(i int) {
	p.bury(i)
	p.fail(p.stage.ShutDown(p.ctx, p.cast[i].name))
	p.await(i, 0)
}

// visitAfterExit lets another client take the lock of a holder that has shut down, if that must be possible at once.
func (p *player) visitAfterExit() {
	if successor := p.FreeAtExit(); successor != ideal.Nobody {
		p.visit(successor)
	}
}

func (p *player) dieSharing(i int) {
	p.die(i)
	if len(p.FitHolders()) > 0 {
		p.outlive(p.FitHolders()[0])
	}
}

// outlive keeps a lock in use until the grant of a dead client must be gone. The use must not have extended
// that grant, so other clients must then get the permits that are left, or a writer the lock.
func (p *player) outlive(i int) {
	end := time.Now().Add(verdict.Patience(p.lease, false))
	for last := false; !last && p.Seats[i].Grip.Stands() && !p.stopped(); last = time.Now().After(end) {
		p.idle(p.leases(renewPause), nil)
		p.stay(i)
	}
	if p.Permits() > 1 {
		return // the probe after each move takes all free permits
	}
	p.release(i)
	if rivals := p.RivalsOf(i); len(rivals) > 0 {
		p.try(rivals[0], false)
	}
}

// start starts the process of a client again. Holders keep the lock meanwhile, if they can.
func (p *player) start(i int) {
	p.await(i, answerTimeout)
	p.renewAll()
	p.mend(i)
	p.fail(p.startAgain(p.cast[i].name))
	p.Revive(i)
	if p.Left.Grip.Stands() { // the restart has used up an unknown part of the dead holder's lease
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
	p.startWithoutServers(i, func() { p.cast[i].fault = p.inject(outage, nil, p.lock.Servers) })
}

// startWithoutServers starts the process of a client under a fault that keeps it from all servers, and
// lets it ask for the lock. A correct client may refuse to start, or wait for its servers. It is then
// started again after the fault.
func (p *player) startWithoutServers(i int, harm func()) {
	p.await(i, answerTimeout)
	p.renewAll()
	p.mend(i)
	harm()
	p.Seats[i].Health = ideal.Down
	began := time.Now()
	within := checker.Recovery + 2*p.stage.Client(p.cast[i].name).StartCost()
	starting, cancel := context.WithTimeout(p.ctx, within)
	defer cancel()
	if p.stopped() || p.stage.StartAgain(starting, p.cast[i].name) != nil {
		p.pauses.Add(began, within)
		p.start(i)
		return
	}
	p.Seats[i] = ideal.Seat{Health: ideal.Apart}
	p.take(i, false, 0)
	p.mend(i)
}
