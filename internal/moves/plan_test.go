package moves

import (
	"strings"
	"testing"
	"time"
)

func TestSizes(t *testing.T) {
	for _, can := range []string{"lease", "wait lease renew", "wait lease token keepalive check lost durable", "wait check", "wait lease renew check actors reentrant", "wait lease renew shared"} {
		began := time.Now()
		p := NewPlan(Lock{Can: strings.Fields(can), Servers: []string{"s"}, Faults: []string{"pause", "kill", "reset", "partition", "clock", "restart on servers"}}, 1)
		c := p.Coverage()
		n, moves, by := 0, 0, map[string]int{}
		for s := p.Next(); s != nil; s = p.Next() {
			n++
			for _, e := range s.edges {
				moves++
				by[e.move.name]++
			}
		}
		t.Log(can, len(p.nodes), "pairs", c.Planned, "stories", n, "moves", moves, time.Since(began), by)
	}
}
