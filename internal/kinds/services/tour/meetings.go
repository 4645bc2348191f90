package tour

import (
	"cmp"
	"errors"
	"maps"
	"slices"
)

// Stage says how requests meet. The stages are played in this order.
type Stage int

// The stages of a tour.
const (
	Itself   Stage = iota // a request meets itself
	LastUnit              // the same, just before a repeat would be refused
	Pair                  // it meets a later request
)

// Meeting is one or two kinds of requests that are raced.
type Meeting struct {
	Name  string // is the same for each run of the tests
	Stage Stage
	Kinds []*Kind
	// Casts has the requests that can stand for the kinds, the most promising first.
	Casts []Cast
	// Obstacle says why there is no cast, or is "".
	Obstacle string
}

// Cast is the requests of a meeting, with their data.
type Cast struct {
	Requests []*Exchange
	// Data is the request before which the data is taken.
	Data *Exchange
	// Undone means that the changes of the first request are taken out of that data.
	Undone bool

	weight int
}

// ErrNoRace means that a meeting needs no story: its requests do not affect each other, or do not exist in one state of the data.
var ErrNoRace = errors.New("these requests cannot race")

// Routes returns the routes of a meeting.
func (m Meeting) Routes() (all []string) {
	for _, k := range m.Kinds {
		all = append(all, k.Route)
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// Meetings returns the meetings of some kinds, breadth first.
func (t *Tour) Meetings(kinds []*Kind) []Meeting {
	var first, further, lastUnits []Meeting
	routes := map[string]bool{}
	for _, k := range kinds {
		if !k.Changed {
			continue
		}
		m := Meeting{Name: k.name, Kinds: []*Kind{k}}
		for _, e := range k.samples() {
			m.Casts = append(m.Casts, Cast{Requests: []*Exchange{e}, Data: e})
		}
		if m.Casts == nil {
			m.Obstacle = k.Exchanges[0].Obstacle
		} else {
			lastUnits = append(lastUnits, Meeting{Name: k.name + "+last-unit", Stage: LastUnit, Kinds: m.Kinds, Casts: m.Casts[:1]})
		}
		if routes[k.Route] {
			further = append(further, m)
		} else {
			first, routes[k.Route] = append(first, m), true
		}
	}
	return slices.Concat(first, further, lastUnits, t.pairs(kinds))
}

// The evidence that two requests compete. A cast has the sum as its weight.
const (
	sharesName = 1 << iota // both mention an id or a value
	wasRefused             // the later one changed nothing, perhaps because of the earlier one
	sharesRow              // both have changed a row
)

// pairs returns a meeting for each two kinds that write what the other uses, those with the best evidence first.
func (t *Tour) pairs(kinds []*Kind) (all []Meeting) {
	const nearby, perLink, mostCasts = 8, 4, 4
	chosen, meetings := map[*Kind]bool{}, map[string]*Meeting{}
	for _, k := range kinds {
		chosen[k] = true
	}
	// recent and the three indexes hold the earlier requests that changed data.
	var recent []*Exchange
	byRow, byName, byKind := map[string][]*Exchange{}, map[string][]*Exchange{}, map[*Kind]*Exchange{}
	lastWriters := map[string]*Exchange{}
	for i, later := range t.exchanges {
		if i > 0 {
			t.exchanges[i-1].noteUse(t.exchanges, lastWriters)
		}
		if !chosen[later.kind] || !later.kind.MayChange() || later.Obstacle != "" {
			continue
		}
		weights, refusal := map[*Exchange]int{}, 0
		link := func(evidence int, earlier []*Exchange) {
			for _, e := range earlier {
				weights[e] |= evidence
			}
		}
		if link(0, recent); !later.kind.Changed || later.kind.Refused() {
			refusal = wasRefused
			link(0, slices.Collect(maps.Values(byKind)))
		}
		for _, row := range later.rows[:min(len(later.rows), mostNames)] {
			link(sharesRow, byRow[row])
		}
		for _, name := range later.names {
			link(sharesName, byName[name])
		}
		for _, earlier := range slices.SortedFunc(maps.Keys(weights), func(a, b *Exchange) int { return b.place - a.place }) {
			casts := castsOf(earlier, later, weights[earlier]|refusal, lastWriters)
			if casts == nil {
				continue
			}
			name := min(earlier.kind.name, later.kind.name) + "+" + max(earlier.kind.name, later.kind.name)
			m := cmp.Or(meetings[name], &Meeting{Name: name, Stage: Pair, Kinds: []*Kind{earlier.kind, later.kind}})
			meetings[name], m.Casts = m, append(m.Casts, casts...)
			slices.SortStableFunc(m.Casts, func(a, b Cast) int { return b.weight - a.weight })
			m.Casts = m.Casts[:min(len(m.Casts), mostCasts)]
		}
		if later.kind.Changed {
			recent, byKind[later.kind] = latest(recent, later, nearby), later
			for _, row := range later.rows {
				byRow[row] = latest(byRow[row], later, perLink)
			}
			for _, name := range later.names {
				byName[name] = latest(byName[name], later, perLink)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(meetings)) {
		all = append(all, *meetings[name])
	}
	slices.SortStableFunc(all, func(a, b Meeting) int { return b.Casts[0].weight - a.Casts[0].weight })
	return all
}

// noteUse notes which rows an exchange has changed, and that it has used the id of an earlier one.
func (e *Exchange) noteUse(all []*Exchange, lastWriters map[string]*Exchange) {
	for _, row := range e.rows {
		lastWriters[row] = e
	}
	if e.needs >= 0 {
		all[e.needs].needed = true
	}
}

// latest appends a request to a list, and keeps the last n.
func latest(all []*Exchange, e *Exchange, n int) []*Exchange {
	return append(all[max(0, len(all)+1-n):], e)
}

// castsOf returns two requests with each state of the data in which both may succeed, unless they cannot compete.
// lastWriters has the request that has last changed each row before the later one.
func castsOf(earlier, later *Exchange, weight int, lastWriters map[string]*Exchange) (all []Cast) {
	a, b := earlier.kind, later.kind
	competes := a.affects(b.footprint) && (b.affects(a.footprint) || !b.Changed || b.Refused())
	if !competes || a.Refused() || later.needs == earlier.place || isSameRequest(earlier, later) {
		return nil
	}
	both := []*Exchange{earlier, later}
	if later.needs < earlier.place {
		all = append(all, Cast{Requests: both, Data: earlier, weight: weight})
	}
	// Tests often sign up the second user only after the first has acted. Then only the later data has both users.
	builtOn := earlier.needed || slices.ContainsFunc(earlier.rows, func(row string) bool { return lastWriters[row] != earlier })
	if !builtOn && later.place > earlier.place+1 {
		all = append(all, Cast{Requests: both, Data: later, Undone: true, weight: weight})
	}
	return all
}

// Alternatives returns those of some further casts that are worth a try after c. If its requests were independent,
// that takes other requests with good evidence.
func (c Cast) Alternatives(further []Cast, independent bool) []Cast {
	return slices.DeleteFunc(slices.Clone(further), func(other Cast) bool {
		return independent && (other.weight < wasRefused || slices.Equal(other.Requests, c.Requests))
	})
}

// isSameRequest reports whether two requests are equal. Two users may differ only in a header.
func isSameRequest(a, b *Exchange) bool {
	return a.Method == b.Method && a.Target == b.Target && a.Body == b.Body && maps.EqualFunc(a.Header, b.Header, slices.Equal)
}

// Place returns the number of an exchange in the recording, from 0.
func (e *Exchange) Place() int { return e.place }

// Kind returns the kind of an exchange, or nil if it has none.
func (e *Exchange) Kind() *Kind { return e.kind }
