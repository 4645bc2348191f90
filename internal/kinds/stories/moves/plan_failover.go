package moves

import (
	"fmt"

	"github.com/lockcheck/lockcheck/scenarios"
)

func (e *edge) needsReplicas() bool { return e.move.replicas || isFailover(e.at.Fault) }

// addFailover adds the edge with a failover at a message. Each call of an operation counts once. A request meets a
// primary that has stepped down, and an answer is lost with a primary that crashes.
func (p *Plan) addFailover(plain *edge, at scenarios.At, path string) {
	from := plain.from.State
	refused := from.Seats[plain.who].Grip.Free() && from.Taken() // a failover by itself has a waiter already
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
