package moves

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file has the move evict. No other client asks for the lock meanwhile, because no lock could keep it out.

// evictor deletes the grants of one client from the servers.
type evictor struct {
	*player
	holder  int
	lasting []stage.Mention // what stays after a release, such as a counter of tokens
	evicted int             // the number of entries in the last grant
}

// evict deletes one grant for each call that could claim success. The first call to notice the loss would hide the others.
func (p *player) evict(i int) {
	shared := p.Seats[i].Shared
	p.release(i)
	e := &evictor{player: p, holder: i}
	e.lasting = e.entries()
	var rounds []func()
	if p.Can(client.CanKeep) {
		rounds = append(rounds, e.watchBackground)
	}
	if p.Can(client.CanRenew) {
		rounds = append(rounds, func() { p.ask(i, history.Renew, p.key, ignore) })
	}
	onlyRelease := func() {}
	for _, round := range append(rounds, onlyRelease) {
		if p.Seats[i].Health == ideal.Down { // a client may exit when it loses its lock
			p.start(i)
		}
		canAsk := !p.stopped() && !p.unanswered()
		if !canAsk || !p.take(i, shared, p.patience()) || !e.evictGrant() {
			return
		}
		round()
		if p.Seats[i].Grants > 0 {
			p.release(i)
		}
	}
}

// entries returns those that mention the lock. It waits a little first, because a client may answer as soon as a
// majority of its servers has.
func (e *evictor) entries() []stage.Mention {
	e.idle(e.briefly(tryPause), nil)
	all, err := e.stage.Mentions(e.ctx, e.key)
	e.fail(err)
	return all
}

// grant returns the entries that a release would remove.
func (e *evictor) grant() []stage.Mention {
	return slices.DeleteFunc(e.entries(), func(m stage.Mention) bool {
		return slices.ContainsFunc(e.lasting, func(other stage.Mention) bool { return other.Name == m.Name })
	})
}

// evictGrant deletes the entries of the holder's grant, and reports whether there were any.
func (e *evictor) evictGrant() bool {
	mishap := record.Mishap{Client: e.cast[e.holder].name}
	grant := e.grant()
	if e.stopped() || !e.Seats[e.holder].Grip.Stands() {
		return false
	}
	if len(grant) == 0 {
		e.noteMishap(record.NoEntryEvent, mishap)
		e.leaveOut(scenarios.Move{Client: mishap.Client, Name: "evict"}, "no entry on the servers names the lock only while it is held")
		return false
	}
	f, err := e.stage.Evict(e.ctx, grant)
	e.fail(err)
	e.heal(f)
	if e.stopped() {
		return false
	}
	e.noteMishap(record.EvictedEvent, mishap)
	e.evicted = len(grant)
	e.broken = true
	e.Seats[e.holder].Grip = ideal.Expired
	return true
}

// watchBackground lets the library renew for a lease, and notes if that has brought the grant back.
func (e *evictor) watchBackground() {
	e.idle(e.lease, nil)
	if len(e.grant()) < e.evicted || e.Seats[e.holder].Health == ideal.Down {
		return
	}
	if e.Can(client.CanCheck) { // the holder may know
		e.ask(e.holder, history.Check, e.key, ignore)
	}
	e.noteMishap(record.RecreatedEvent, record.Mishap{Client: e.cast[e.holder].name})
}
