package moves

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file has the moves that replace the primary, or keep its writes from the replica.

// Names of moves that are also faults at a message.
const (
	failOver   = "fail-over"
	switchOver = "switch-over"
)

// FailoverLease outlasts an election on a small machine, and the time in which clients find the new primary.
const FailoverLease = 8 * time.Second

// replicaPatience is how long a story waits for a client that may itself wait for a replica. Libraries
// usually give up after a second.
const replicaPatience = 1500 * time.Millisecond

func isFailover(name string) bool { return name == failOver || name == switchOver }

// NeedsReplicas reports whether a story has a failover or a lagging replica.
func NeedsReplicas(sc *scenarios.Scenario) bool {
	return slices.ContainsFunc(sc.Moves, func(m scenarios.Move) bool { return find(m.Name).replicas || isFailover(m.At.Fault) })
}

func (p *player) lag(int) {
	p.Lagging = true
	f, err := p.stage.Lag(p.ctx)
	p.fail(err)
	p.lagFault = f
	p.broken = true
}

func (p *player) endLag() {
	p.heal(p.lagFault)
	p.lagFault = nil
	p.Lagging = false
}

func (p *player) catchUp(int) {
	p.endLag()
	p.awaitAnswers()
}

// awaitAnswers collects the answers of the connected clients that do not wait for the lock.
func (p *player) awaitAnswers() {
	for i, a := range p.Seats {
		if a.Health.Connected() && !ideal.IsWaiting(a) {
			p.await(i, 0)
		}
	}
}

func (p *player) failOver(planned bool) {
	p.rejoin(p.replacePrimary(planned))
}

// failOverAt replaces the primary while a message is held back. A crash takes the message with it.
func (p *player) failOverAt(m scenarios.Move, h wire.Hit) {
	if mv := find(m.At.Fault); !p.lock.offers(mv) {
		p.leaveOut(m, p.obstacle(mv, ideal.Nobody))
		return
	}
	planned := m.At.Fault == switchOver
	record.Remark(p.stage.Events, fmt.Sprintf("%s at %s", m.At.Fault, h.Describe(h.Name)))
	f := p.replacePrimary(planned)
	if !planned {
		_, err := h.Scope.Reset(proxy.Link{Source: p.stage.NodeOf(m.Client), Target: h.Server()})
		p.fail(err)
	}
	h.Release()
	p.rejoin(f)
}

// replacePrimary returns when another server is the primary. That server has no replica until the fault is healed.
func (p *player) replacePrimary(planned bool) *stage.Fault {
	if planned {
		p.endLag() // a primary that steps down waits for its replica
	}
	f, err := p.stage.FailOver(p.ctx, stage.Failover{Planned: planned, Lagging: p.Lagging})
	p.fail(err)
	p.endLag()
	p.broken = true
	p.failedOver = true
	for _, m := range p.cast {
		m.mayLose = true
		p.stage.Client(m.name).Warm = false
	}
	return f
}

// rejoin brings the old primary back as a replica. First, one client asks for a lock while no replica exists.
func (p *player) rejoin(f *stage.Fault) {
	p.collect() // a lease that has ended by now makes the move late
	began := time.Now()
	if free := p.probers(); len(free) > 0 {
		p.hurry = replicaPatience
		p.visitAside(free[0], "alone", replicaPatience/3)
		p.hurry = 0
	}
	p.heal(f)
	p.pauses.Add(began, time.Since(began))
}

// visitAside lets a client take and release another lock than the story's. It reports whether that has worked in time.
func (p *player) visitAside(i int, name string, within time.Duration) (granted bool) {
	key := p.key + "-" + name
	take := p.repeat(acquire(key, false, 0), within)
	p.begin(i, func(ask asker) history.Event {
		answer := take(ask)
		if answer.Type == history.OK {
			ask(client.Request{F: history.Release, Key: key})
		}
		return answer
	}, func(answer history.Event) { granted = answer.Type == history.OK })
	return p.await(i, within) && granted
}

// challenge ends a move with a failover. A rival finds the new primary, and then takes the lock if the servers have
// lost it. The rival keeps it, so that the ending shows what the old holder does to another client's lock.
func (p *player) challenge() {
	p.failedOver = false
	p.awaitAnswers()
	rivals := p.Askers()
	if len(rivals) == 0 || !p.Taken() {
		return
	}
	rival := rivals[len(rivals)-1]
	if !p.visitAside(rival, "found", p.patience()) {
		p.fail(record.Inconclusive(fmt.Errorf("%s got no lock within %v after the failover", p.cast[rival].name, p.patience())))
		return
	}
	p.take(rival, false, 0)
}
