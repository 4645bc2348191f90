package moves

import (
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// inject injects a fault. It returns nil if the story cannot go on.
func (p *player) inject(f fault, with map[string]string, on []string, marks ...stage.Mark) *stage.Fault {
	if p.stopped() {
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
func (p *player) harm(i int, h ideal.Health, f fault, with map[string]string, marks ...stage.Mark) {
	p.Harm(i, h)
	m := p.cast[i]
	m.fault = p.inject(f, with, []string{m.name}, marks...)
	m.mayLose = p.Seats[i].Grants > 0
	p.stopRenewals(i)
}

// mend heals the fault on a client's node.
func (p *player) mend(i int) {
	p.Mend(i)
	p.healNode(i)
}

func (p *player) healNode(i int) {
	m := p.cast[i]
	p.heal(m.fault)
	m.fault = nil
	m.learns = time.Now()
}

func (p *player) cut(i int) {
	p.harm(i, ideal.Cut, partition, map[string]string{"peers": strings.Join(p.lock.Servers, ",")})
}

func (p *player) split(i int) {
	if !p.lock.Quorum {
		p.refuse(i)
		return
	}
	own := append([]string{p.cast[i].name}, p.minorityOfServers()...)
	rest := slices.Clone(p.lock.Servers)
	for _, m := range p.cast {
		rest = append(rest, p.stage.NodeOf(m.name))
	}
	rest = slices.DeleteFunc(rest, func(name string) bool { return slices.Contains(own, name) })
	groups := strings.Join(own, ",") + "|" + strings.Join(rest, ",")
	p.harm(i, ideal.Apart, partition, map[string]string{"mode": "refuse", "shape": "split", "groups": groups}, stage.Divides)
}

// refuse makes all servers refuse the connections of a client.
func (p *player) refuse(i int) {
	p.harm(i, ideal.Apart, partition, map[string]string{"mode": "refuse", "peers": strings.Join(p.lock.Servers, ",")})
}

// minorityOfServers returns the largest minority without the leader. It is the same in a whole
// story, and takes the last servers, because some clients know only the first.
func (p *player) minorityOfServers() []string {
	leader, _ := p.stage.Leader(p.ctx) // independent servers have none
	others := slices.DeleteFunc(slices.Clone(p.lock.Servers), func(name string) bool { return name == leader })
	return others[len(others)-(len(p.lock.Servers)-1)/2:]
}

func (p *player) reset(i int) {
	p.harm(i, ideal.Apart, reset, map[string]string{"peers": strings.Join(p.lock.Servers, ",")})
	p.Reconnect(i)
	p.healNode(i)
}

// skew sets the clock of a client's node wrong by some leases.
func (p *player) skew(i int, h ideal.Health, leases float64) {
	p.harm(i, h, clock, map[string]string{"jump": p.leases(leases).String()})
}

func (p *player) restart(int) {
	p.prepareRestart()
	p.heal(p.inject(restart, nil, p.lock.Servers))
}

// prepareRestart changes the state as a restart of all servers does.
func (p *player) prepareRestart() {
	held := p.Taken()
	p.Restart(ideal.Nobody)
	if !held {
		for i := range p.cast {
			p.releaseOthers(i)
		}
	}
	p.renewAll()
	for i, m := range p.cast {
		p.stage.Client(m.name).Warm = false
		m.mayLose = m.mayLose || p.seat(i).Grants > 0
	}
	if !p.lock.survivesRestart() {
		p.newKey() // the servers may forget the tokens of the old one
	}
}

func (p *player) loseMinority(int) {
	p.Minority = true
	p.minorityFault = p.inject(isolate, map[string]string{"mode": "refuse"}, p.minorityOfServers(), stage.Minority)
}

func (p *player) regainMinority(int) {
	p.heal(p.minorityFault)
	p.Minority = false
	p.minorityFault = nil
}
