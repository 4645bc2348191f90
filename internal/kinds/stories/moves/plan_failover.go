package moves

import (
	"fmt"

	"github.com/lockcheck/lockcheck/scenarios"
)

// isBasic reports whether the plan has a failover in a situation. A failover takes seconds, so these are few: the lock
// is free, the first client holds it, or another waits for it too. With a lagging replica, only sequels lead on.
func isBasic(m *ideal, _ seat) bool {
	freeOrWithFirst := !m.taken() || m.seats[0].grip == holds
	return m.lagging || m.ordinary() && freeOrWithFirst
}

func allServersRun(m *ideal, _ seat) bool { return !m.minority }

func (e *edge) needsReplicas() bool { return e.move.replicas || isFailover(e.at.Fault) }

// addFailover adds the edge with a failover at a message. Each call of an operation counts once. A request meets a
// primary that has stepped down, and an answer is lost with a primary that crashes.
func (p *Plan) addFailover(plain *edge, at scenarios.At, path string) {
	from := ideal{Lock: &p.lock, state: plain.from.state}
	refused := from.seats[plain.who].grip.free() && from.taken() // a failover by itself has a waiter already
	if !p.lock.offers(find(failOver)) || refused {
		return
	}
	at.Fault = switchOver
	if at.From != "" {
		at.Fault = failOver
	}
	name := fmt.Sprintf("%s at%s of %s", at.Fault, path, plain.move.operation())
	p.addOrdinaryFault(plain, at, nil, name, failover.kind)
}
