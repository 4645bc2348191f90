package moves

import (
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// follow makes a move of a client, and disturbs one of its messages if the move says so. It returns
// the messages and calls that a plan can rely on, and whether the awaited one never came.
func (p *player) follow(m scenarios.Move, move func()) (_ []scenarios.Message, _ []Call, missed bool) {
	p.prepareError(m)
	warm := p.stage.Client(m.Client).Warm
	traffic := p.stage.Follow(m.Client, m.At.Message())
	p.retried = false
	obstacle := ""
	if traffic != nil && m.At != (scenarios.At{}) {
		p.hits = traffic.Hit
		p.atHit = func(h wire.Hit) {
			defer h.Release()
			obstacle = errorObstacle(m.At, h)
			if m.At.Fault == client.Cancel && !p.Can(client.CanCancel) {
				obstacle = `the client does not declare "cancel"`
			}
			if obstacle == "" {
				p.disturb(m, h)
			}
		}
	}
	move()
	hit := p.wasHit()
	p.hits = nil
	p.atHit = nil
	var all []wire.Message
	if traffic != nil {
		all = traffic.End()
	}
	if m.At != (scenarios.At{}) && !hit {
		obstacle = "that message was never sent"
		if unreadable := wire.Unreadable(all); unreadable != "" && m.At.Command != "" {
			obstacle = unreadable
		}
	}
	missed = obstacle != ""
	if missed {
		p.leaveOut(m, obstacle)
	} else if m.At.Error != "" {
		p.examineError(m, traffic.Overcame())
	}
	if !warm || hit || p.retried {
		return nil, nil, missed
	}
	return worthDisturbing(all), callsIn(all), missed
}

// wasHit reports whether the awaited message of the present move has come.
func (p *player) wasHit() bool { return p.atHit != nil && p.hits == nil }

// worthDisturbing leaves out handshakes, what is written together with other work, and pings
// unless there is nothing else. The result is not nil.
func worthDisturbing(all []wire.Message) []scenarios.Message {
	kind := ""
	if !slices.ContainsFunc(all, func(m wire.Message) bool { return m.Kind == "" }) {
		kind = wire.Ping
	}
	worth := []scenarios.Message{}
	for _, m := range all {
		if m.Kind == kind && !m.Pipelined {
			worth = append(worth, m.Message)
		}
	}
	return worth
}

// disturb does what a move says while its message is held back.
func (p *player) disturb(made scenarios.Move, h wire.Hit) {
	i := p.index(made.Client)
	at := made.At
	p.Unknown = true
	if at.By != "" {
		f, err := p.stage.Overtake(p.ctx, h)
		p.fail(err)
		rival := p.index(at.By)
		p.hurry = p.timeToOvertake(i, rival)
		if m := find(at.Doing); p.allows(m, rival) {
			m.do(p, rival)
		} else if p.byHand {
			p.leaveOut(scenarios.Move{Client: at.By, Name: at.Doing}, p.obstacle(m, rival))
		}
		p.hurry = 0
		p.heal(f)
		return
	}
	p.escalate(reports.OrdinaryFault)
	if at.Fault == client.Cancel {
		p.cancelAt(i, find(made.Name).operation(), h)
		return
	}
	command := p.stage.Secrets.Hide(strings.TrimSuffix(h.Command, ";"))
	hit := record.Hit{Client: made.Client, Operation: find(made.Name).operation(), Command: command}
	record.Note(p.stage.Events, history.Event{F: record.HitEvent, Value: record.Encode(hit)})
	h.Fault = at.Fault
	p.broken = true
	p.cast[i].mayLose = true
	if at.Fault == record.ServerError {
		p.answerWithError(i, made, h)
		return
	}
	if at.Fault == record.Withhold {
		p.withhold(i, made, h)
		return
	}
	if isFailover(at.Fault) {
		p.failOverAt(made, h)
		return
	}
	f, err := p.stage.InjectAt(p.ctx, h)
	p.fail(err)
	if f == nil {
		return
	}
	switch {
	case f.Kind.EndsClients:
		p.bury(i)
	case f.Kind.AtMessage.Holds:
		p.outwait(i)
	}
	p.heal(f)
	p.cast[i].learns = time.Now()
}

// timeToOvertake returns how long a message of client i waits for the move of a rival. A client's own call may queue
// behind its renewal, on one connection. That renewal must then go on in time, or the loss of the lock is real.
func (p *player) timeToOvertake(i, rival int) time.Duration {
	if rival != i {
		return p.leases(renewPause)
	}
	left := p.lease - time.Since(p.cast[i].since)
	return min(max(left/2, p.briefly(tryPause)), p.briefly(shortWait))
}

// outwait lets the leases end while a message of a client is held. Another client then takes the
// lock if it can, so that the message arrives at the worst moment.
func (p *player) outwait(i int) {
	p.stopRenewals(i)
	health := p.Seats[i].Health
	p.Seats[i].Health = ideal.Cut
	p.hurry = p.leases(renewPause)
	p.pass(2)
	if rivals := p.Askers(); len(rivals) > 0 && p.Admits(false) {
		within := p.leases(shortWait)
		if p.Can(client.CanKeep) {
			within = p.grace()
		}
		p.take(rivals[0], false, within)
	}
	p.prolongCut(i)
	p.hurry = 0
	if p.Seats[i].Health == ideal.Cut {
		p.Seats[i].Health = health
	}
}

// trySlowly holds back all answers to an acquire. A client that needs only a majority of them does not
// miss a single one.
func (p *player) trySlowly(i int) {
	f := p.inject(partition, map[string]string{"peers": strings.Join(p.lock.Servers, ","), "direction": "replies"}, []string{p.cast[i].name})
	p.begin(i, p.repeat(acquire(p.key, false, 0), 0), func(answer history.Event) { p.accept(i, answer, false, ideal.Plain) })
	p.outwait(i)
	p.heal(f)
	p.await(i, 0)
}
