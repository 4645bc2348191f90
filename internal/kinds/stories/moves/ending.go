package moves

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// warmUp lets clients that are new to their servers use another lock first. They connect and load
// their scripts, so that a move sends the same messages on new processes as on kept ones.
func (p *player) warmUp() { p.warmUpAllBut(ideal.Nobody) }

// warmUpAllBut is warmUp for a story in which one client must not have used its library.
func (p *player) warmUpAllBut(cold int) {
	for i, m := range p.cast {
		a := p.stage.Client(m.name)
		if a.Warm || m.isThread || i == cold {
			continue
		}
		key := p.key + "-" + fmt.Sprint(i)
		granted := false
		p.begin(i, p.repeat(acquire(key, false, 0), 0), func(answer history.Event) { granted = answer.Type == history.OK })
		if !p.awaitOrRelease(i, key) || !granted {
			continue
		}
		for _, f := range []string{history.Renew, history.Check, history.Release} {
			if f == history.Release || a.Can(f) {
				p.ask(i, f, key, ignore)
			}
		}
		a.Warm = true
	}
}

// seat returns the state of any client of the cast. One that only probes is idle.
func (p *player) seat(i int) ideal.Seat {
	if i >= ideal.Players {
		return ideal.Seat{}
	}
	return p.Seats[i]
}

// probers returns the clients that can probe, the least involved first.
func (p *player) probers() (all []int) {
	for _, g := range []ideal.Grip{ideal.Idle, ideal.Done} {
		for i := len(p.cast) - 1; i >= 0; i-- {
			if m := p.cast[i]; m.open == nil && !m.isThread && p.seat(i) == (ideal.Seat{Grip: g}) {
				all = append(all, i)
			}
		}
	}
	return all
}

// probe lets free clients ask for each lock that is held, so that a flaw shows at the move that
// caused it. The checker judges the answers.
func (p *player) probe() {
	if p.Taken() {
		p.fill(p.key, false)
	}
	if p.Can(client.CanShare) && !p.Admits(true) {
		p.fill(p.key, true)
	}
	for _, m := range p.cast {
		for _, key := range m.sample() {
			p.fill(key, false)
		}
	}
}

// fill lets free clients try for a lock, one by one, until one is refused or as many as the lock
// admits have got it. Those that got it then release it. fill reports whether that many did.
func (p *player) fill(key string, shared bool) (full bool) {
	inside := 0
	holdsKey := func(i int) bool { return slices.Contains(p.cast[i].others, key) }
	probers := slices.DeleteFunc(p.probers(), holdsKey)
	for _, i := range probers[:min(len(probers), p.Permits())] {
		before := inside
		p.begin(i, p.repeat(acquire(key, shared, 0), 0), func(answer history.Event) {
			if answer.Type != history.OK {
				return
			}
			inside++
			if key == p.key {
				p.noteTakeover(i)
				p.Supersede(i, shared)
			}
		})
		if !p.awaitOrRelease(i, key) || inside == before {
			break
		}
	}
	for _, i := range probers[:inside] {
		if p.Writes(ideal.Seat{Shared: shared}) {
			p.ask(i, history.Write, key, ignore)
		}
		p.ask(i, history.Release, key, ignore)
	}
	return inside == p.Permits()
}

// strand keeps a holder that reports its losses cut off, until another client has had the lock for half a
// lease. A plan cannot know when the servers end a silent session, so another client asks here.
func (p *player) strand() {
	for i, a := range p.Seats {
		watchesSession := p.Can(client.CanNotify) && !p.Can(client.CanLease)
		silent := a.Health == ideal.Cut && a.Grip == ideal.Expired && watchesSession
		if rivals := p.Askers(); silent && len(rivals) > 0 {
			p.escalate(reports.LongDelay)
			p.take(rivals[0], false, p.lease+p.grace())
		}
		p.prolongCut(i)
	}
}

// prolongCut waits for half a lease, if a client that reports its losses is cut off and another has taken
// its lock. A late report then stands out from the delays of the machine.
func (p *player) prolongCut(i int) {
	if a := p.Seats[i]; a.Health == ideal.Cut && a.Grip == ideal.Superseded && p.Can(client.CanNotify) {
		p.idle(p.leases(halfLease), nil)
	}
}

// finish ends each story the same way: it heals the faults, asks who still believes that it holds
// the lock, lets everybody release, tries the further locks again, and gives everybody a turn.
func (p *player) finish() {
	for _, part := range []func(){p.strand, p.recover, p.question, p.vacate, p.tryFreed, p.takeTurns} {
		if !p.stopped() {
			part()
		}
	}
}

func (p *player) beginAgain(int) {
	p.finish()
	p.State = ideal.State{Together: p.Together}
	p.newKey()
	p.warmUp()
}

// patience returns how long to ask for a free lock before the checker has seen enough.
func (p *player) patience() time.Duration { return verdict.Patience(p.lease, p.broken) }

// recover heals the faults that keep clients from their servers, and collects their answers. The
// clocks stay wrong, because no lock can bear a jump back while it is held. A minority of the
// servers stays down, because the lock must work without them.
func (p *player) recover() {
	p.endLag()
	for i, a := range p.Seats {
		if a.Health.Stalled() {
			p.mend(i)
		}
	}
	for i, m := range p.cast {
		if !ideal.IsWaiting(p.seat(i)) && !p.await(i, 0) {
			p.fail(record.Inconclusive(fmt.Errorf("%s did not answer within %v, although nothing disturbed it", m.name, answerTimeout+p.callLimit)))
		}
	}
}

// question lets another client have the lock if its holder may have lost it, and then asks the
// holder what it believes.
func (p *player) question() {
	for i, a := range p.Seats {
		examined := !p.cast[i].familiar && !p.quickEnding
		inDanger := a.Grip.Stands() && p.cast[i].mayLose
		if examined && inDanger && p.Can(client.CanKeep) {
			p.pass(2) // it may have stopped renewing
			break
		}
	}
	p.handOver()
	if !p.Taken() && p.Some(func(a ideal.Seat) bool { return a.Grip == ideal.Expired }) {
		p.fill(p.key, false)
	} else {
		p.probe()
	}
	for i := range p.Seats {
		if !ideal.Believes(nil, p.Seats[i]) {
			continue
		}
		switch {
		case p.cast[i].familiar:
		case p.Can(client.CanCheck):
			p.check(i)
		case p.Can(client.CanNotify):
			p.letLearn(i)
		}
		if p.Can(client.CanRenew) && p.Seats[i].Grip.Lost() {
			p.renew(i)
			p.probe()
		}
	}
}

// vacate lets all clients release their locks, and the waiting ones when they have got theirs.
func (p *player) vacate() {
	for !p.stopped() {
		var waiting []int
		for i := range p.cast {
			for p.seat(i).Grants > 0 && p.cast[i].open == nil && !p.stopped() {
				p.release(i)
			}
			if p.seat(i).Grip == ideal.Waits {
				waiting = append(waiting, i)
			} else {
				p.releaseOthers(i)
			}
		}
		switch within := p.patience() + p.leases(longWait) + p.callLimit; {
		case p.Some(ideal.HasGrant):
			p.recover()
		case len(waiting) == 0:
			return
		case !p.awaitAny(waiting, within):
			p.failWaiter(waiting[0], within)
		default:
			p.probe()
		}
	}
}

// failWaiter ends a story in which a waiter has not got the free lock in time.
func (p *player) failWaiter(i int, within time.Duration) {
	p.fail(record.Inconclusive(fmt.Errorf("%s waited for %v for a lock that nobody held", p.cast[i].name, within)))
}

// useTurn lets a holder renew and check its lock, because an earlier fault may have broken only one
// of these calls. If slowly is set, the holder also keeps the lock for half a lease, so that its
// background renewals run. After a loss it keeps the lock for more than a lease, to show that they work again.
func (p *player) useTurn(i int, slowly bool) {
	if p.Seats[i].Grants == 0 {
		return
	}
	p.use(i)
	if p.longLease || p.quickEnding {
		return
	}
	if p.cast[i].hasLost && !p.cast[i].familiar && p.Can(client.CanKeep) {
		p.pass(2)
		p.probe()
	} else if slowly {
		p.pass(1)
		p.probe()
	}
}

// takeTurns lets each client take the lock. The one that moved last comes last, because its next
// acquire may remove what it has left behind.
func (p *player) takeTurns() {
	p.Left = ideal.Seat{}
	for n := range ideal.Players {
		i := (p.mover + 1 + n) % ideal.Players
		if p.Seats[i].Health == ideal.Down {
			p.start(i)
		}
		p.takeFree(i)
		p.useTurn(i, n == ideal.Players-1 && p.broken && !p.allFamiliar())
		p.vacate()
	}
	for i, a := range p.Seats {
		if a.Health == ideal.Down {
			p.start(i)
		}
		p.mend(i)
	}
	p.regainMinority(0)
}

// takeFree lets a client ask for the free lock until it has it. Otherwise the story ends, after an attempt by
// another client, which shows whether the lock or the client is stuck.
func (p *player) takeFree(i int) {
	within := p.patience()
	if p.take(i, false, within) || p.Seats[i].Health == ideal.Down {
		return
	}
	for _, rival := range p.RivalsOf(i) {
		if p.cast[rival] != p.lastGranted.Load() && rival != p.mover {
			p.take(rival, false, 0)
			break
		}
	}
	p.fail(record.Inconclusive(fmt.Errorf("%s did not get the free lock within %v", p.cast[i].name, within)))
}

// goFirst gives a client its turn before all others, whose requests might mend what a fault has done to it.
func (p *player) goFirst(i int) {
	p.recover()
	p.vacate()
	if p.stopped() || p.Seats[i].Health == ideal.Down {
		return
	}
	p.Left = ideal.Seat{}
	p.takeFree(i)
	if p.Seats[i].Grants > 0 {
		p.use(i)
	}
	p.vacate()
}

// carryOn lets a client use the lock as a busy application does, until a rival gets it. If the servers have counted a
// failed acquire of that client, each use extends the lease and no release frees the lock.
func (p *player) carryOn(i int) {
	p.goFirst(i)
	rivals := p.RivalsOf(i)
	if len(rivals) == 0 || p.take(rivals[0], false, 0) {
		return
	}
	end := time.Now().Add(p.patience())
	for last := false; !last && !p.stopped(); {
		p.idle(p.leases(halfLease), nil)
		last = !time.Now().Before(end) // only an attempt that begins after the end proves a violation
		if p.take(rivals[0], false, 0) {
			return
		}
		p.goFirst(i)
	}
}
