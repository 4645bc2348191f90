package moves

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// mostMessages limits the messages of one move and one server that the plan disturbs.
const mostMessages = 10

// learnMessages adds the pairs at the messages of a move, when it sees them for the first time. It
// returns false if the plan still needs them, so that the move must be made again.
func (p *Plan) learnMessages(seen *edge, messages []scenarios.Message, calls []Call) bool {
	if _, known := p.messages[seen.plain.name]; known || seen.pair != seen.plain || !p.teaches(seen) {
		return true
	}
	if messages == nil {
		seen.pair.unheard++
		return seen.pair.unheard >= attempts
	}
	p.messages[seen.plain.name] = messages
	seen.plain.calls = calls
	for _, n := range p.nodes {
		for _, e := range n.edges {
			if e.pair == seen.plain {
				p.disturb(e)
			}
		}
	}
	return true
}

// LearnOpening learns the messages of the first acquire from the trace of the [Opening]. Later acquires of a lock may
// send others, as when its row exists.
func (p *Plan) LearnOpening(t *Trace) {
	for _, e := range p.starts[0].edges {
		if len(t.Moves) > 0 && t.Moves[0].Messages != nil && e.pair.name == t.Moves[0].Pair {
			p.learnMessages(e, t.Moves[0].Messages, t.Moves[0].Calls)
		}
	}
}

// teaches reports whether the plan disturbs the messages of an edge. The disturbance adds to the
// weight of its situation, and stands in for all other faults.
func (p *Plan) teaches(e *edge) bool {
	s := e.from.State
	unusual := func(a ideal.Seat) bool { return a.Health != ideal.Up || a.Past != ideal.Plain || a.Grip == ideal.Aging }
	serversDisturbed := s.Minority || s.Restarted
	disturbed := serversDisturbed || s.Left.Grip != ideal.Idle || s.Some(unusual)
	if !e.move.talks || s.Weight() >= p.weight || disturbed {
		return false
	}
	for i, a := range s.Seats {
		forgotten := ideal.Superseded // by the servers
		if i == e.who {
			forgotten = ideal.Done
		}
		if a.Grip == forgotten {
			return false
		}
	}
	model := p.lock.model(s)
	return !e.move.background || !model.MustRenew(s.Seats[e.who]) && s.Weight()+1 < p.weight
}

// disturb adds an edge for each way to disturb each known message of an edge.
func (p *Plan) disturb(plain *edge) {
	messages := p.messages[plain.plain.name]
	if len(messages) == 0 || !p.teaches(plain) {
		return
	}
	if !plain.move.onlyTimeouts {
		p.addErrors(plain)
	}
	servers := slices.DeleteFunc(slices.Clone(p.lock.Servers), func(server string) bool {
		return !slices.ContainsFunc(messages, func(m scenarios.Message) bool { return m.Server() == server })
	})
	if p.lock.serverMayDiffer(servers) {
		messages = toAnyServer(messages)
		servers = []string{scenarios.AnyServer}
	}
	// The servers of a lock all do the same. A client that asks them in turn can be overtaken halfway.
	for _, server := range slices.Compact([]string{servers[0], servers[len(servers)/2]}) {
		exchange := slices.DeleteFunc(slices.Clone(messages), func(m scenarios.Message) bool { return m.Server() != server })
		limit := mostMessages
		if plain.move.background {
			limit = 2 // the rest repeats them
		}
		exchange = exchange[:min(len(exchange), limit)]
		path := ""
		for i, m := range exchange {
			path += fmt.Sprintf(" %s/%d/%v", m.Command, m.Number, m.To != "")
			at := scenarios.At{To: m.To, From: m.From, Command: m.Command, Number: m.Number}
			if server == servers[0] {
				p.addFaults(plain, at, path)
			}
			distinct := m.To != "" || i == len(exchange)-1 // to hold an earlier reply is to hold the next request
			if distinct && !plain.move.onlyTimeouts {
				p.addOvertaking(plain, at, server+path)
			}
		}
	}
}

// serverMayDiffer reports whether the next story may send the same calls to a server other than the used ones.
func (l *Lock) serverMayDiffer(used []string) bool {
	usesOneOfSeveral := len(used) == 1 && len(l.Servers) > 1
	return l.OneService || l.HasReplicas() || usesOneOfSeveral
}

// toAnyServer numbers messages as if all servers were one.
func toAnyServer(messages []scenarios.Message) (all []scenarios.Message) {
	counts := map[scenarios.Message]int{}
	for _, m := range messages {
		place := scenarios.Message{Command: m.Command, To: scenarios.AnyServer}
		if m.To == "" {
			place.To = ""
			place.From = scenarios.AnyServer
		}
		counts[place]++
		place.Number = counts[place]
		all = append(all, place)
	}
	return all
}

// addFaults adds each single fault at a message. These take a lease, so a message counts once for
// a free lock and once for a held one. path names the message by all that came before it.
func (p *Plan) addFaults(plain *edge, at scenarios.At, path string) {
	m := plain.from.State
	own := m.Seats[plain.who]
	if own.Grip.Lost() || m.Together || m.Some(ideal.IsWaiting) {
		return
	}
	if plain.move.onlyTimeouts {
		p.addAbandonedWait(plain, at, path)
		return
	}
	for _, k := range faultsAtMessages() {
		if !slices.Contains(p.lock.Faults, k.Name) || redundant(k, at) {
			continue
		}
		e := *plain
		e.to = nil
		e.at = at
		e.at.Fault = k.Name
		e.takes = max(e.takes, reports.OrdinaryFault)
		if k.AtMessage.Holds {
			e.takes = reports.LongDelay
		}
		e.pair = p.pairOf(&e, fmt.Sprintf("%s at%s of %s when %s, taken %v", k.Name, path, e.move.name, own, m.Taken()), k.Name+" at a message")
		e.pair.of = e.move.name
		e.from.edges = append(e.from.edges, &e)
		if k.AtMessage.Instant { // during a longer fault, another client takes the lock
			after := m
			after.Unknown = true
			p.addSequel(&e, after, []string{goFirst})
		}
	}
	p.addCancellation(plain, at, path)
	p.addWithholding(plain, at, path)
	p.addFailover(plain, at, path)
}

// addOrdinaryFault adds a copy of an edge, with a fault at one message. The story ends after the sequel.
// name identifies the new pair, and kind names the fault in reports.
func (p *Plan) addOrdinaryFault(plain *edge, at scenarios.At, sequel []string, name, kind string) {
	e := *plain
	e.to = nil
	e.at = at
	e.sequel = sequel
	e.takes = max(e.takes, reports.OrdinaryFault)
	e.pair = p.pairOf(&e, name, kind+" at a message")
	e.pair.of = cmp.Or(e.pair.of, e.move.name)
	e.from.edges = append(e.from.edges, &e)
}

// redundant reports whether another fault has nearly the same effect at a message.
func redundant(k nemesis.Kind, at scenarios.At) bool {
	if at.To != "" {
		return k.AtMessage.SkipRequests
	}
	return k.AtMessage.SkipReplies
}

// addOvertaking adds each whole move that another client can make while a message waits. A client
// can overtake what its own client does in the background, too.
func (p *Plan) addOvertaking(plain *edge, at scenarios.At, path string) {
	m := plain.from.State
	for rival, a := range m.Seats {
		if a.Grip == ideal.Done {
			a.Grip = ideal.Idle // as in the name of the plain pair
		}
		for i := range table {
			doing := &table[i]
			busy := rival == plain.who && !plain.move.background
			if busy || !doing.overtakes || !p.allows(m, doing, rival) {
				continue
			}
			e := *plain
			e.to = nil
			e.rival = rival
			e.at = at
			e.at.Doing = doing.name
			beside := m.ShareProcess(rival, plain.who)
			e.pair = p.pairOf(&e, fmt.Sprintf("%s, overtaken at %s by %s (%s, %v)", plain.plain.name, path, doing.name, a, beside), "overtaking")
			e.pair.of = e.move.name
			e.from.edges = append(e.from.edges, &e)
		}
	}
}
