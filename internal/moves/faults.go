package moves

import (
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// inject injects a fault, unless this is a rehearsal.
func (p *player) inject(f fault, with map[string]string, on ...string) *stage.Fault {
	if p.rehearsing() || p.stopped() {
		return nil
	}
	injected, err := p.stage.Inject(p.ctx, f.kind, with, on)
	p.fail(err)
	p.broken = p.broken || f != pause && f != clock
	return injected
}

// heal ends a fault, which may be nil.
func (p *player) heal(f *stage.Fault) {
	if f != nil {
		p.fail(p.stage.Heal(p.ctx, f))
	}
}

// harm injects a fault on an actor's node, which lasts until mend.
func (p *player) harm(i int, h health, f fault, with map[string]string) {
	a := &p.seats[i]
	a.health = h
	if !h.connected() && h != frozen && a.grip.stands() && !p.can(client.CanLease) {
		a.grip, p.unknown = expired, p.unknown || h == cut // the session may end with the connection
	}
	if !p.rehearsing() {
		m := p.cast[i]
		m.fault, m.mayLose = p.inject(f, with, m.name), a.grants > 0
	}
}

// mend heals the fault on an actor's node.
func (p *player) mend(i int) {
	a := &p.seats[i]
	a.health = up
	if a.grip == aging && p.can(client.CanKeep) {
		a.grip, a.past = holds, renewed
	}
	if !p.rehearsing() {
		m := p.cast[i]
		p.heal(m.fault)
		m.fault, m.learns = nil, time.Now()
	}
}

func (p *player) cut(i int) {
	p.harm(i, cut, partition, map[string]string{"peers": strings.Join(p.Servers, ",")})
}

func (p *player) split(i int) {
	with := map[string]string{"mode": "refuse"}
	if p.Quorum && !p.rehearsing() {
		minority := p.minorityOfServers()
		own := append([]string{p.cast[i].name}, minority...)
		rest := slices.Clone(p.Servers)
		for _, m := range p.cast {
			rest = append(rest, p.stage.NodeOf(m.name))
		}
		rest = slices.DeleteFunc(rest, func(name string) bool { return slices.Contains(own, name) })
		with["shape"], with["groups"] = "split", strings.Join(own, ",")+"|"+strings.Join(rest, ",")
	} else {
		with["peers"] = strings.Join(p.Servers, ",")
	}
	p.harm(i, apart, partition, with)
}

// minorityOfServers returns the largest minority without the leader. It is the same in a whole
// story, and takes the last servers, because some clients know only the first.
func (p *player) minorityOfServers() []string {
	leader, _ := p.stage.Leader(p.ctx) // independent servers have none
	others := slices.DeleteFunc(slices.Clone(p.Servers), func(name string) bool { return name == leader })
	return others[len(others)-(len(p.Servers)-1)/2:]
}

func (p *player) reset(i int) {
	p.harm(i, apart, reset, map[string]string{"peers": strings.Join(p.Servers, ",")})
	grip := p.seats[i].grip
	p.mend(i)
	p.seats[i].health, p.seats[i].grip = shaken, grip
}

// skew sets the clock of an actor's node wrong by some leases.
func (p *player) skew(i int, h health, leases float64) {
	p.harm(i, h, clock, map[string]string{"jump": p.leases(leases).String()})
}

func (p *player) die(i int) {
	if !p.rehearsing() {
		p.mend(i)
		p.heal(p.inject(kill, nil, p.cast[i].name))
	}
	p.bury(i)
	p.await(i, 0)
}

// bury notes that the process of an actor has ended.
func (p *player) bury(i int) {
	for other := range p.seats {
		if !p.shareProcess(i, other) {
			continue
		}
		p.end(other)
		if !p.rehearsing() {
			p.cast[other].others = nil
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

// start starts the process of an actor again. Holders keep the lock meanwhile, if they can.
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
func (p *player) startAgain(actor string) error {
	for end := time.Now().Add(p.patience()); ; {
		last := !p.broken || !time.Now().Before(end)
		if err := p.stage.StartAgain(p.ctx, actor); err == nil || last || !p.sleep(p.leases(halfLease)) {
			return err
		}
	}
}

func (p *player) restart(int) {
	held := p.taken()
	p.restarted, p.unknown = true, p.unknown || held
	p.forgetRelease()
	if p.rehearsing() {
		return
	}
	if !held {
		for i := range p.cast {
			p.releaseOthers(i)
		}
	}
	p.renewAll()
	p.heal(p.inject(restart, nil, p.Servers...))
	for i, m := range p.cast {
		p.stage.Actor(m.name).Warm = false
		m.mayLose = m.mayLose || i < players && p.seats[i].grants > 0
	}
	if !p.can(client.CanSurvive) {
		p.newKey() // the servers may have forgotten the tokens of the old one
	}
}

func (p *player) loseMinority(int) {
	p.minority = true
	if p.rehearsing() {
		return
	}
	var err error
	p.minorityFault, err = p.stage.LoseMinority(p.ctx, isolate.kind, map[string]string{"mode": "refuse"}, p.minorityOfServers())
	p.fail(err)
	p.broken = true
}

func (p *player) regainMinority(int) {
	p.heal(p.minorityFault)
	p.minority, p.minorityFault = false, nil
}
