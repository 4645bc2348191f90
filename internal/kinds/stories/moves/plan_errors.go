package moves

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// addErrors adds an edge for each error at each known call of an edge. A call of a move counts once for a free lock
// and once for a held one, because a client may clean up after an error. Errors need what a reset needs, so they come
// and go with that fault.
func (p *Plan) addErrors(plain *edge) {
	m := ideal{Lock: &p.lock, state: plain.from.state}
	unusual := m.seats[plain.who].grip.lost() || m.together || m.some(isWaiting)
	if unusual || !slices.Contains(p.lock.Faults, reset.id()) {
		return
	}
	calls := p.lock.fallible(plain.plain.calls)
	limit := mostMessages
	if plain.move.background {
		limit = 1 // the rest repeats it
	}
	path := fmt.Sprintf(" taken %t,", m.taken())
	for _, c := range calls[:min(len(calls), limit)] {
		path += fmt.Sprintf(" %s/%d", c.Command, c.Number)
		for _, name := range c.Errors {
			at := scenarios.At{Fault: record.ServerError, Error: name, To: c.To, Command: c.Command, Number: c.Number}
			p.addError(plain, at, path, nil)
			if plain.move.name == "try" && !m.taken() { // the others' acquires might mend what the error has done to the client
				p.addError(plain, at, path, []string{goFirst})
			}
		}
	}
}

func (p *Plan) addError(plain *edge, at scenarios.At, path string, sequel []string) {
	e := *plain
	e.to = nil
	e.at = at
	e.sequel = sequel
	e.takes = max(e.takes, reports.OrdinaryFault)
	e.pair = p.pairOf(&e, fmt.Sprintf("%s at%s of %s, then %v", at.Error, path, e.move.name, sequel), record.ServerError+" at a message")
	e.pair.of = cmp.Or(e.pair.of, e.move.name)
	e.from.edges = append(e.from.edges, &e)
}

// fallible returns the calls that can get an error. Of servers that all get the same calls, the first stands for all.
func (l *Lock) fallible(calls []Call) (some []Call) {
	servers := slices.DeleteFunc(slices.Clone(l.Servers), func(server string) bool {
		return !slices.ContainsFunc(calls, func(c Call) bool { return c.To == server && c.Errors != nil })
	})
	usesOneOfSeveral := len(servers) == 1 && len(l.Servers) > 1
	anyServer := l.OneService || l.HasReplicas() || usesOneOfSeveral // another client may choose another server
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
