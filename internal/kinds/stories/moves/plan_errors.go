package moves

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/scenarios"
)

// addErrors adds an edge for each error at each known call of an edge. A call of a move counts once for a free lock
// and once for a held one, because a client may clean up after an error. Errors and resets both need
// the proxies, so the plan has errors only if it has resets.
func (p *Plan) addErrors(plain *edge) {
	m := plain.from.State
	unusual := m.Seats[plain.who].Grip.Lost() || m.Together || m.Some(ideal.IsWaiting)
	if unusual || !slices.Contains(p.lock.Faults, reset.id()) {
		return
	}
	calls := p.lock.fallible(plain.plain.calls)
	limit := mostMessages
	if plain.move.background {
		limit = 1 // the rest repeats it
	}
	path := fmt.Sprintf(" taken %t,", m.Taken())
	for _, c := range calls[:min(len(calls), limit)] {
		path += fmt.Sprintf(" %s/%d", c.Command, c.Number)
		for _, name := range c.Errors {
			at := scenarios.At{Fault: record.ServerError, Error: name, To: c.To, Command: c.Command, Number: c.Number}
			p.addError(plain, at, path, nil)
			if plain.move.name == "try" && !m.Taken() { // the others' acquires might mend what the error has done to the client
				p.addError(plain, at, path, []string{p.lock.moveAfterError()})
			}
		}
	}
}

// moveAfterError returns the move that follows a failed acquire. A re-entrant lock may
// have counted that acquire, and the harm shows only if the client keeps using the lock.
func (l *Lock) moveAfterError() string {
	if l.can(client.CanReentrant) {
		return carryOn
	}
	return goFirst
}

func (p *Plan) addError(plain *edge, at scenarios.At, path string, sequel []string) {
	name := fmt.Sprintf("%s at%s of %s, then %v", at.Error, path, plain.move.name, sequel)
	p.addOrdinaryFault(plain, at, sequel, name, record.ServerError)
}

// fallible returns the calls that can get an error. Of servers that all get the same calls, the first stands for all.
func (l *Lock) fallible(calls []Call) (some []Call) {
	servers := slices.DeleteFunc(slices.Clone(l.Servers), func(server string) bool {
		return !slices.ContainsFunc(calls, func(c Call) bool { return c.To == server && c.Errors != nil })
	})
	anyServer := l.serverMayDiffer(servers)
	counts := map[string]int{}
	for _, c := range calls {
		if anyServer {
			counts[c.Command]++
			c.To = scenarios.AnyServer
			c.Number = counts[c.Command]
		}
		if c.Errors != nil && (anyServer || slices.Index(servers, c.To) == 0) {
			some = append(some, c)
		}
	}
	return some
}

// LacksErrors reports whether the plan has seen messages, and knows no error for any of them.
func (p *Plan) LacksErrors() bool {
	for _, one := range p.pairs {
		if len(p.lock.fallible(one.calls)) > 0 {
			return false
		}
	}
	return len(p.messages) > 0 && len(p.lock.Servers) > 0
}
