package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file has the move get-errors.

// errorsPerCall limits how long one kind of call is repeated, because a library may pause between its own retries.
const errorsPerCall = 2 * time.Second

// getErrors lets all requests of a client fail for a while. That may cost it the lock, but nothing else.
func (p *player) getErrors(i int) {
	name := p.cast[i].name
	f, given, err := p.stage.FailRequests(p.ctx, name)
	p.fail(err)
	p.broken = true
	p.hurry = errorsPerCall // a library may also retry until the errors end
	if p.Seats[i].Grants > 0 {
		p.failAsHolder(i)
	}
	p.repeatInVain(i, func() bool { return p.take(i, false, 0) })
	p.hurry = 0
	p.heal(f)
	if given() == 0 {
		p.leaveOut(scenarios.Move{Client: name, Name: "get-errors"}, "lockcheck has no error for these requests")
	}
	p.probe() // the client may have taken an error for a grant
	find(p.lock.moveAfterError()).do(p, i)
}

// failAsHolder lets the renewals of a holder fail, and then its release.
func (p *player) failAsHolder(i int) {
	if p.Can(client.CanRenew) {
		p.repeatInVain(i, func() (renewed bool) {
			p.ask(i, history.Renew, p.key, func(answer history.Event) { renewed = answer.Type == history.OK })
			return renewed
		})
	}
	if p.Can(client.CanKeep) {
		p.idle(p.leases(2*halfLease), nil)
	}
	if p.Seats[i].Grants > 0 {
		p.release(i)
	}
}

// repeatInVain repeats a call of a client until it succeeds, for at most errorsPerCall.
func (p *player) repeatInVain(i int, call func() (succeeded bool)) {
	end := time.Now().Add(errorsPerCall)
	p.often(func() bool {
		ready := p.Seats[i].Health != ideal.Down && p.cast[i].open == nil
		return ready && !call() && time.Now().Before(end)
	})
}
