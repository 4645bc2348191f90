package moves

import (
	"math/rand/v2"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/wire"
)

// This file cancels callers. A cancelled caller does not ask again. It holds the lock if its answer says so, and
// otherwise the ending shows whether the lock ends with its lease.

// cancellations returns the moves that cancel a caller at another moment than a message.
func cancellations() []move {
	ordinary := func(c ideal.Condition) ideal.Condition {
		return func(m *ideal.Model, a ideal.Seat) bool { return m.Ordinary() && c(m, a) }
	}
	holds := func(_ *ideal.Model, a ideal.Seat) bool { return ideal.IsFit(a) }
	waits := func(_ *ideal.Model, a ideal.Seat) bool { return ideal.IsWaiting(a) && a.Health == ideal.Up }
	all := []move{
		{
			name: "try-cancelled", summary: "is cancelled, and then asks for the lock once",
			when: ordinary(ideal.Asks), also: ideal.Asks,
			do: func(p *player, i int) { p.acquireCancelled(i, 0) },
		}, {
			name: "wait-cancelled", summary: "is cancelled, and then calls an acquire that may wait",
			when: ordinary(ideal.Asks), also: ideal.Asks,
			do: func(p *player, i int) { p.acquireCancelled(i, p.leases(shortWait)) },
		}, {
			name: "release-cancelled", summary: "is cancelled, and then releases the lock",
			when: ordinary(holds), also: ideal.Believes,
			do: (*player).releaseCancelled,
		}, {
			name: "shut-down-cancelled", summary: "is cancelled, and then shuts its library down", exits: true,
			when: ideal.HoldsAlone, also: ideal.Unharmed,
			do: (*player).shutDownCancelled,
		}, {
			name: "cancel-shut-down", summary: "shuts its library down, and is cancelled while its first request waits", exits: true,
			when: ideal.HoldsAlone, also: ideal.Unharmed,
			do: (*player).cancelShutDown,
		}, {
			name: "cancel-wait", summary: "is cancelled while it waits for the lock", cost: 1,
			when: ordinary(waits), also: waits,
			do: (*player).cancelWait,
		}, {
			name: "cancel-at-grant", summary: "waits for the lock, and is cancelled just as the holder hands the lock over. The move repeats that with other delays, and with and without a limit on the wait", cost: 2,
			when: ideal.FacesHolder,
			do:   (*player).cancelAtGrant,
		},
	}
	for i := range all {
		m := &all[i]
		m.needs = client.CanCancel
		m.cancels = true
		m.ends = true
	}
	return all
}

// allowCancelling begins the fault during which calls of a client may be cancelled. The caller must heal it.
func (p *player) allowCancelling(i int) *stage.Fault {
	if p.stopped() {
		return nil
	}
	f, err := p.stage.AllowCancelling(p.ctx, p.cast[i].name)
	p.fail(err)
	p.broken = true
	p.calmSince = time.Now()
	return f
}

// cancelling is allowCancelling for the time of one operation, which then is the deciding call of a violation.
func (p *player) cancelling(i int, operation string, call func()) {
	hit := record.Hit{Client: p.cast[i].name, Operation: operation, Command: record.Cancelled}
	record.Note(p.stage.Events, history.Event{F: record.HitEvent, Value: record.Encode(hit)})
	f := p.allowCancelling(i)
	call()
	p.heal(f)
}

// cancel cancels the open work of a client, and gives the client some time to answer.
func (p *player) cancel(i int) {
	c := p.cast[i].open
	if c == nil {
		return
	}
	c.cancelled.Store(true)
	p.stage.Client(p.cast[i].name).Cancel()
	p.idle(p.briefly(shortWait), c.done)
}

// cancelAt cancels a client while one of its messages is held back.
func (p *player) cancelAt(i int, operation string, h wire.Hit) {
	p.cancelling(i, operation, func() {
		p.cancel(i)
		h.Release()
		p.idle(p.briefly(tryPause), nil) // nothing shows when the server has read a request whose caller is gone
	})
}

func (p *player) acquireCancelled(i int, wait time.Duration) {
	request := acquire(p.key, false, 0)
	if p.Can(client.CanWait) {
		request = acquire(p.key, false, wait)
	}
	request.Cancelled = true
	p.cancelling(i, history.Acquire, func() {
		p.begin(i, p.repeat(request, 0), func(answer history.Event) { p.accept(i, answer, false, ideal.Plain) })
		p.await(i, wait)
	})
}

func (p *player) releaseCancelled(i int) {
	p.Release(i)
	p.cancelling(i, history.Release, func() {
		p.begin(i, p.repeat(client.Request{F: history.Release, Key: p.key, Cancelled: true}, 0), ignore)
		p.await(i, 0)
	})
}

func (p *player) shutDownCancelled(i int) {
	p.stage.Client(p.cast[i].name).CancelClose()
	p.cancelling(i, history.Close, func() { p.close(i) })
	p.visitAfterClose(i)
}

// cancelShutDown holds back the first request of a shutdown, if there is one, and cancels its caller.
func (p *player) cancelShutDown(i int) {
	a := p.stage.Client(p.cast[i].name)
	if traffic := p.stage.Follow(p.cast[i].name, firstRequest); traffic != nil {
		defer traffic.End()
		pause := p.briefly(tryPause)
		p.calls.Go(func() {
			select {
			case h := <-traffic.Hit:
				a.Cancel()
				p.sleep(pause)
				h.Release()
			case <-a.Exited():
			case <-p.ctx.Done():
			}
		})
	}
	p.cancelling(i, history.Close, func() { p.close(i) })
	p.visitAfterClose(i)
}

// visitAfterClose lets another client take the lock at once, if a cancelled shutdown has reported success.
func (p *player) visitAfterClose(i int) {
	if p.stage.Client(p.cast[i].name).ClosedCleanly() {
		p.visitAfterExit()
	}
}

func (p *player) cancelWait(i int) { p.cancelling(i, history.Acquire, func() { p.cancel(i) }) }

// cancelAtGrant cancels a waiter at random moments of a hand-over. The first round measures how long that takes. The
// move ends when the holder does not get the lock back at once, which the ending then examines.
func (p *player) cancelAtGrant(i int) {
	const rounds = 12
	holder := p.FitHolders()[0]
	rng := rand.New(rand.NewPCG(uint64(p.stage.Seed), 0))
	var handOver time.Duration
	p.cancelling(i, history.Acquire, func() {
		for round := 0; round <= rounds && ideal.IsFit(p.Seats[holder]) && !p.stopped(); round++ {
			p.waitInTurn(i, round)
			began := time.Now()
			p.Release(holder)
			p.begin(holder, p.repeat(client.Request{F: history.Release, Key: p.key}, 0), ignore)
			if c := p.cast[i].open; c != nil && round > 0 {
				p.idle(time.Duration(rng.Float64()*float64(handOver)), c.done)
				p.cancel(i)
			}
			if !p.await(i, p.lease) || !p.await(holder, 0) {
				return
			}
			if round == 0 {
				handOver = time.Since(began)
			}
			if p.Seats[i].Grants > 0 {
				p.release(i)
			}
			p.take(holder, false, p.briefly(shortWait))
		}
	})
}

// waitInTurn lets a client wait, and gives the wait a limit in every second round. A library may have other code for that.
func (p *player) waitInTurn(i, round int) {
	if round%2 == 0 {
		p.block(i, false)
	} else {
		p.wait(i, false)
	}
}
