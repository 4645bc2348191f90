package moves

import (
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// inject injects a fault, unless this is a rehearsal.
func (p *player) inject(f fault, with map[string]string, on []string, marks ...stage.Mark) *stage.Fault {
	if p.rehearsing() || p.stopped() {
		return nil
	}
	injected, err := p.stage.Inject(p.ctx, f.kind, with, on, marks...)
	p.fail(err)
	p.broken = p.broken || f != pause && f != clock
	p.calmSince = time.Now()
	return injected
}

// heal ends a fault, which may be nil.
func (p *player) heal(f *stage.Fault) {
	if f != nil {
		p.fail(p.stage.Heal(p.ctx, f))
		p.calmSince = time.Now()
	}
}

// harm injects a fault on a client's node, which lasts until mend.
func (p *player) harm(i int, h health, f fault, with map[string]string, marks ...stage.Mark) {
	a := &p.seats[i]
	a.health = h
	if !h.connected() && h != frozen && a.grip.stands() && !p.can(client.CanLease) {
		a.grip, p.unknown = expired, p.unknown || h == cut // the session may end with the connection
	}
	if !p.rehearsing() {
		m := p.cast[i]
		m.fault, m.mayLose = p.inject(f, with, []string{m.name}, marks...), a.grants > 0
		p.stopRenewals(i)
	}
}

// mend heals the fault on a client's node.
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
	if !p.Quorum || p.rehearsing() {
		p.refuse(i)
		return
	}
	own := append([]string{p.cast[i].name}, p.minorityOfServers()...)
	rest := slices.Clone(p.Servers)
	for _, m := range p.cast {
		rest = append(rest, p.stage.NodeOf(m.name))
	}
	rest = slices.DeleteFunc(rest, func(name string) bool { return slices.Contains(own, name) })
	groups := strings.Join(own, ",") + "|" + strings.Join(rest, ",")
	p.harm(i, apart, partition, map[string]string{"mode": "refuse", "shape": "split", "groups": groups}, stage.Divides)
}

// refuse makes all servers refuse the connections of a client.
func (p *player) refuse(i int) {
	p.harm(i, apart, partition, map[string]string{"mode": "refuse", "peers": strings.Join(p.Servers, ",")})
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

// skew sets the clock of a client's node wrong by some leases.
func (p *player) skew(i int, h health, leases float64) {
	p.harm(i, h, clock, map[string]string{"jump": p.leases(leases).String()})
}

func (p *player) restart(int) {
	p.prepareRestart()
	p.heal(p.inject(restart, nil, p.Servers))
}

// prepareRestart changes the state as a restart of all servers does.
func (p *player) prepareRestart() {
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
	for i, m := range p.cast {
		p.stage.Client(m.name).Warm = false
		m.mayLose = m.mayLose || i < players && p.seats[i].grants > 0
	}
	if !p.survivesRestart() {
		p.newKey() // the servers may forget the tokens of the old one
	}
}

func (p *player) loseMinority(int) {
	p.minority = true
	if !p.rehearsing() {
		p.minorityFault = p.inject(isolate, map[string]string{"mode": "refuse"}, p.minorityOfServers(), stage.Minority)
	}
}

func (p *player) regainMinority(int) {
	p.heal(p.minorityFault)
	p.minority, p.minorityFault = false, nil
}
