package moves

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	gateWeight = 3 // the gate covers the situations up to this weight
	mostWeight = 6 // a longer search goes up to this one
)

// Plan generates stories until they have covered every reachable pair of situation and move. It
// begins with the pairs that an ideal lock has, and adds those at messages when it has seen the
// messages. Its methods must not be called concurrently.
type Plan struct {
	lock   Lock
	scope  Scope
	rng    *rand.Rand
	weight int

	patience time.Duration // for which stories withhold a message
	hurried  bool          // no time is left for such stories

	nodes     map[ideal.State]*node
	starts    []*node
	reachable []*node // nil if it must be found again
	pairs     map[string]*pair
	themes    map[theme]*bool                // whether a story has claimed one of its pairs
	messages  map[string][]scenarios.Message // of the pairs whose messages are known
	withheld  map[withheldCall]bool          // the calls that some edge withholds
	sightings map[sighted]*sightings
}

// node is a state with the moves that the plan makes in it.
type node struct {
	ideal.State
	edges []*edge

	path       // the best one from a start
	via  *edge // its end
}

// path is what it costs to reach a state. One that takes less is better, and else a shorter one.
type path struct {
	takes    reports.Gravity
	distance int
}

func (a path) better(b path) bool {
	return cmp.Or(cmp.Compare(a.takes, b.takes), cmp.Compare(a.distance, b.distance)) < 0
}

// edge is a move in a state.
type edge struct {
	from, to *node // to is nil if the story ends here
	move     *move
	who      int
	plain    *pair // the pair of situation and move
	pair     *pair // the same, unless a message is disturbed
	at       scenarios.At
	rival    int      // who overtakes, if at says so
	sequel   []string // the moves that follow, and end the story
	takes    reports.Gravity
}

// path returns the best path that ends with the edge.
func (e *edge) path() path { return path{max(e.from.takes, e.takes), e.from.distance + e.duration()} }

// theme is what pairs have in common if they are likely to show the same flaws.
type theme struct {
	move  *move
	at    scenarios.At
	grip  ideal.Grip // of the client
	taken bool       // any grant is valid
}

// pair is what the plan covers.
type pair struct {
	name string
	move string // what reports call it
	of   string // the move whose message is disturbed, or ""
	told *bool  // the entry of its theme in Plan.themes

	calls   []Call     // of its move, when its messages are known
	message *sightings // of the message that it disturbs, or nil

	covered, claimed bool // claimed means that a story in progress is meant to cover it
	again            bool // it is to be covered once more
	foreign          bool // it is outside the plan's scope
	outwaited        bool // its client never gave up on the withheld message
	// The lock may differ from the ideal one. These count the stories in which the move did not
	// happen, and in which it did and did not lead to the expected situation.
	absent, followed, strayed int
	unheard                   int // stories in which its messages were not the usual ones
	unproved                  int // stories for it that proved nothing
}

// attempts is how often a move may fail to happen or go astray, before the plan does without it.
const attempts = 3

func (p *pair) possible() bool { return p.covered || p.absent < attempts && !p.message.accidental() }
func (p *pair) open() bool {
	wanted := !p.covered || p.again
	worthTrying := p.possible() && p.unproved < attempts
	return wanted && !p.claimed && worthTrying
}

// leads reports whether stories can go on after the edge.
func (e *edge) leads() bool {
	p := e.pair
	return e.to != nil && p.absent < attempts+p.followed && p.strayed < attempts+p.followed
}

func (e *edge) injects() bool { return e.move.fault != fault{} || e.move.cancels }

func (e *edge) withholds() bool { return e.at.Fault == record.Withhold }

// needsLongLease reports whether the lease must outlast a timeout or a failover.
func (e *edge) needsLongLease() bool { return e.withholds() || e.needsReplicas() }

// alone reports whether the edge gets the shortest story that leads to it.
func (e *edge) alone() bool {
	byMove := e.move.delicate || e.move.alone
	byFault := e.at.Error != "" || e.needsLongLease()
	return byMove || byFault || e.sequel != nil
}

// calm reports whether the cheapest path to a state has no fault.
func (n *node) calm() bool { return n.via == nil || !n.via.injects() && n.via.from.calm() }

// duration ranks moves by the time that they take.
func (e *edge) duration() int {
	switch {
	case e.move.cost > 1:
		return 6
	case e.move.general || e.move.background:
		return 4
	}
	return 1
}

// NewPlan returns the plan of the gate for a lock.
func NewPlan(l Lock, seed int64) *Plan { return Scope{}.NewPlan(l, seed) }

// NewPlan returns a part of the gate's plan for a lock.
func (s Scope) NewPlan(l Lock, seed int64) *Plan {
	p := &Plan{
		lock: l, scope: s, rng: rand.New(rand.NewPCG(uint64(seed), 0)), weight: gateWeight, patience: UsualPatience,
		pairs: map[string]*pair{}, themes: map[theme]*bool{}, messages: map[string][]scenarios.Message{}, sightings: map[sighted]*sightings{},
	}
	if s.Short {
		p.weight = shortWeight
	}
	p.build()
	return p
}

// Extend adds more unusual situations to the plan. When there are none left, it begins again, with
// other stories for the same pairs. No story may be in progress.
func (p *Plan) Extend() {
	for _, one := range p.pairs {
		one.again = one.covered && p.weight == mostWeight
	}
	p.weight = min(p.weight+1, mostWeight)
	p.build()
}

// build rehearses each move in each state up to the plan's weight.
func (p *Plan) build() {
	p.nodes = map[ideal.State]*node{}
	p.reachable = nil
	p.withheld = map[withheldCall]bool{}
	var fresh []*node
	nodeOf := func(s ideal.State) *node {
		if p.nodes[s] == nil {
			p.nodes[s] = &node{State: s}
			fresh = append(fresh, p.nodes[s])
		}
		return p.nodes[s]
	}
	p.starts = []*node{nodeOf(ideal.State{})}
	if p.lock.can(client.CanActors) {
		p.starts = append(p.starts, nodeOf(ideal.State{Together: true}))
	}
	for ; len(fresh) > 0; fresh = fresh[1:] {
		n := fresh[0]
		for i := range table {
			m := &table[i]
			if n.Weight()+m.cost > p.weight {
				continue
			}
			for _, who := range n.movers(m) {
				if !p.allows(n.State, m, who) {
					continue
				}
				next, takes := p.rehearse(n.State, m, who)
				e := &edge{from: n, move: m, who: who, takes: takes}
				e.pair = p.pairOf(e, pairName(n.State, m, who), m.name)
				e.plain = e.pair
				if !next.Unknown && next.Weight() <= p.weight {
					e.to = nodeOf(next)
				}
				n.edges = append(n.edges, e)
				p.disturb(e)
				for _, sequel := range m.sequels {
					p.addSequel(e, next, sequel)
				}
			}
		}
	}
}

// allows reports whether the plan may have a move in a state.
func (p *Plan) allows(s ideal.State, m *move, who int) bool {
	model := p.lock.model(s)
	return p.lock.offers(m) && m.fits(&model, who, false)
}

// rehearse returns the state after a move on the ideal lock, and what the move takes.
func (p *Plan) rehearse(from ideal.State, m *move, who int) (ideal.State, reports.Gravity) {
	model := p.lock.model(from)
	model.Begin(who)
	model.Doubt(m.ends)
	if m.effect != nil {
		m.effect(&model, who)
	}
	model.HandOver()
	model.Settle()
	if model.Delayed {
		return model.State, reports.LongDelay
	}
	return model.State, m.takes()
}

// addSequel adds a copy of an edge after which some moves follow, if the lock has them. after is where the edge leads.
func (p *Plan) addSequel(plain *edge, after ideal.State, sequel []string) {
	e := *plain
	for _, name := range sequel {
		m := find(name)
		who := max(e.who, 0)
		if m.general {
			who = ideal.Nobody
		}
		if !p.allows(after, m, who) {
			return
		}
		var takes reports.Gravity
		after, takes = p.rehearse(after, m, who)
		e.takes = max(e.takes, takes)
	}
	e.to = nil
	e.sequel = sequel
	e.pair = p.pairOf(&e, fmt.Sprintf("%s, then %v", plain.pair.name, sequel), plain.pair.move)
	e.pair.of = plain.pair.of
	e.from.edges = append(e.from.edges, &e)
}

// movers returns who may make a move. Of clients that are alike, the first stands for all.
func (n *node) movers(m *move) (all []int) {
	if m.general {
		return []int{ideal.Nobody}
	}
	for i := range n.Seats {
		if !slices.ContainsFunc(all, func(other int) bool { return n.Alike(i, other) }) {
			all = append(all, i)
		}
	}
	return all
}

// pairOf returns the pair with a name. A new one gets the theme of the edge.
func (p *Plan) pairOf(e *edge, name, move string) *pair {
	if p.pairs[name] == nil {
		t := theme{move: e.move, at: e.at, taken: e.from.Taken()}
		if e.who >= 0 {
			t.grip = e.from.Seats[e.who].Grip
		}
		p.themes[t] = cmp.Or(p.themes[t], new(bool))
		p.pairs[name] = &pair{name: name, move: move, told: p.themes[t], message: p.sightingsOf(e), foreign: !p.scope.has(e, name)}
	}
	return p.pairs[name]
}

// reach returns the states that stories can reach, each with its cheapest path. The most ordinary
// come first, because a flaw that shows there is the easiest to understand and to repeat.
func (p *Plan) reach() []*node {
	if p.reachable != nil {
		return p.reachable
	}
	for _, n := range p.nodes {
		n.path = path{distance: -1}
		n.via = nil
	}
	for _, n := range p.starts {
		n.distance = 0
	}
	p.reachable = slices.Clone(p.starts)
	for changed := slices.Clone(p.starts); len(changed) > 0; changed = changed[1:] {
		for _, e := range changed[0].edges {
			if !e.leads() || e.to.distance >= 0 && !e.path().better(e.to.path) {
				continue
			}
			if e.to.distance < 0 {
				p.reachable = append(p.reachable, e.to)
			}
			e.to.path = e.path()
			e.to.via = e
			changed = append(changed, e.to)
		}
	}
	p.rng.Shuffle(len(p.reachable), func(i, j int) { p.reachable[i], p.reachable[j] = p.reachable[j], p.reachable[i] })
	slices.SortStableFunc(p.reachable, func(a, b *node) int { return a.Weight() - b.Weight() })
	return p.reachable
}

// Story is a sequence of moves that a plan wants played.
type Story struct {
	Takes reports.Gravity // at most

	edges  []*edge
	claims []*pair
}

// Next returns a story with pairs that no other story has covered or is meant to cover. Those that
// take least come first, and none takes as much as limit. Among those that take the same, each theme
// gets a story before any gets a second one, the quickest first. Next returns nil if there is no story
// now; one in progress may yet add some.
//
// In real time, stories that mostly wait come before all others. Those that look for leaks come next.
func (p *Plan) Next(limit reports.Gravity) *Story {
	var wanted *edge
	if !p.hurried && !p.lock.Virtual {
		wanted = cmp.Or(p.bestEdge(limit, p.mostlyWaits), p.bestEdge(limit, (*edge).looksForLeaks))
	}
	if wanted == nil {
		wanted = p.bestEdge(limit, func(e *edge) bool { return !p.hurried || !e.withholds() })
	}
	if wanted == nil {
		return nil
	}
	s := &Story{Takes: wanted.path().takes}
	for e := wanted; e != nil; e = e.from.via {
		s.edges = slices.Insert(s.edges, 0, e)
	}
	if wanted.needsLongLease() { // the plan must not wait that long for what the earlier moves teach
		s.claim(wanted.pair)
		return s
	}
	for _, e := range s.edges {
		s.claim(e.pair)
	}
	p.extend(s)
	return s
}

// mostlyWaits reports whether the story of an edge takes long, and yet needs little of the machine. Servers that
// elect by majority do not qualify: their failover needs a whole cluster, where other stories share one member.
func (p *Plan) mostlyWaits(e *edge) bool {
	return e.withholds() || e.needsReplicas() && p.lock.Replication.Streams
}

// looksForLeaks reports whether an edge is the first of its theme that experiments may follow. A client that leaks
// gets slower with each story, so a late experiment would take long.
func (e *edge) looksForLeaks() bool {
	return e.move.uses != nil && e.sequel == nil && !*e.pair.told && e.path().takes == reports.NoFault
}

// bestEdge returns the open edge with the best rank that meets a condition and takes less than limit, or nil.
func (p *Plan) bestEdge(limit reports.Gravity, condition func(*edge) bool) (wanted *edge) {
	best := rank{path: path{takes: limit}}
	for _, n := range p.reach() {
		if n.takes > best.takes {
			continue
		}
		for _, e := range n.edges {
			eligible := e.takes <= best.takes && condition(e) && p.needs(e)
			if eligible && e.rank().before(best) {
				wanted = e
				best = e.rank()
			}
		}
	}
	return wanted
}

// rank says how soon an edge gets a story.
type rank struct {
	path
	round int // among those that take the same
}

// rank puts new themes first. Edges that end a story come last, because other stories may end with them.
func (e *edge) rank() rank {
	switch {
	case !*e.pair.told:
		return rank{e.path(), 0}
	case e.to != nil:
		return rank{e.path(), 1}
	}
	return rank{e.path(), 2}
}

func (a rank) before(b rank) bool {
	if a.takes == b.takes && a.round != b.round {
		return a.round < b.round
	}
	return a.better(b.path)
}

// mostMoves limits a story, unless it takes more to reach its situation. Longer stories mean fewer, but the
// moves must fit into a lease that nothing renews.
func (l *Lock) mostMoves() int {
	if l.can(client.CanLease) && !l.can(client.CanKeep) {
		return 8
	}
	return 12
}

// extend adds untried moves to a story. If a situation has none, it looks one quick move further.
func (p *Plan) extend(s *Story) {
	mostMoves := p.lock.mostMoves()
	for last := s.edges[len(s.edges)-1]; last.leads() && len(s.edges) < mostMoves; {
		n := last.to
		if n.calm() && slices.ContainsFunc(s.edges, (*edge).injects) {
			return // the checker forgives much after a fault, so this would test the situation less well
		}
		e := p.choose(n, s.Takes, len(s.edges) < mostMoves-1)
		if e == nil && len(s.edges) < mostMoves-1 {
			e = pick(p.rng, n.edges, func(e *edge) bool {
				quick := e.move.cost == 0 && !e.move.general && !e.injects()
				harmless := e.takes <= s.Takes && e.leads() && e.to.calm() == n.calm()
				return quick && harmless && p.choose(e.to, s.Takes, true) != nil
			})
		}
		if e == nil {
			return
		}
		s.edges = append(s.edges, e)
		last = e
		s.claim(e.pair)
	}
}

func (s *Story) claim(p *pair) {
	if p.open() {
		p.claimed = true
		*p.told = true
		s.claims = append(s.claims, p)
	}
}

func (s *Story) unclaim() {
	for _, p := range s.claims {
		p.claimed = false
		p.again = false
	}
}

// choose returns an untried move of a state that takes at most so much, or nil. It prefers those after
// which a story can go on if goOn is set, and else those that end it.
func (p *Plan) choose(n *node, most reports.Gravity, goOn bool) *edge {
	if n.takes > most {
		return nil
	}
	untried := func(e *edge) bool { return e.takes <= most && p.needs(e) && !e.alone() }
	return cmp.Or(pick(p.rng, n.edges, func(e *edge) bool { return untried(e) && e.leads() == goOn }), pick(p.rng, n.edges, untried))
}

// pick returns a random edge that meets a condition, or nil.
func pick(rng *rand.Rand, edges []*edge, condition func(*edge) bool) (picked *edge) {
	n := 0
	for _, e := range edges {
		if !condition(e) {
			continue
		}
		n++
		if rng.IntN(n) == 0 {
			picked = e
		}
	}
	return picked
}

// followed returns how many moves happened as planned.
func (s *Story) followed(t *Trace) (n int) {
	for ; n < min(len(s.edges), len(t.Moves)); n++ {
		if m := t.Moves[n]; m.Pair != s.edges[n].plain.name || m.Missed || m.Late {
			break
		}
	}
	return n
}

// joinSequel returns a trace in which the last edge of the story has happened only if its sequel has.
func (s *Story) joinSequel(t *Trace) *Trace {
	n := len(s.edges)
	if len(t.Moves) < n {
		return t
	}
	joined := *t
	joined.Moves = slices.Clone(t.Moves[:n])
	last := &joined.Moves[n-1]
	sequel := t.Moves[n:]
	last.Missed = last.Missed || len(sequel) < len(s.edges[n-1].sequel)
	for _, m := range sequel {
		last.Missed = last.Missed || m.Pair == ""
		last.Late = last.Late || m.Late
	}
	return &joined
}

// Learn ends a story, and covers the pairs that happened as planned. If a move was late, the first pair
// that is left stays missing for good: the caller has tried longer leases. But if the story was made for
// another pair, its earlier moves may have used up the lease, so the pair gets up to two further stories.
func (p *Plan) Learn(s *Story, t *Trace) {
	s.unclaim()
	s.countSighting(t)
	t = s.joinSequel(t)
	n := s.followed(t)
	if last := s.edges[len(s.edges)-1]; last.needsLongLease() {
		last.pair.learnPatience(t, n == len(s.edges))
		return
	}
	for i, e := range s.edges[:n] {
		heard := p.learnMessages(e, t.Moves[i].Messages, t.Moves[i].Calls)
		e.pair.covered = e.pair.covered || heard
		if i > 0 {
			s.edges[i-1].pair.followed++
		}
	}
	if n == len(s.edges) {
		return
	}
	if n < len(t.Moves) && t.Moves[n].Late {
		if i := slices.IndexFunc(s.claims, (*pair).open); i == 0 {
			s.claims[i].unproved = attempts
		} else if i > 0 {
			s.claims[i].unproved++
		}
		return
	}
	if n == 0 || n < len(t.Moves) && t.Moves[n].Pair == s.edges[n].plain.name {
		s.edges[n].pair.absent++
	} else {
		s.edges[n-1].pair.strayed++
	}
	p.reachable = nil
}

// Drop ends a story that proved nothing. Its pairs stay missing if that happens again and again.
func (p *Plan) Drop(s *Story) {
	s.unclaim()
	s.claims[len(s.claims)-1].unproved++
}

// Coverage says how far a plan has come.
type Coverage struct {
	Planned, Covered int            // pairs of situation and move
	Missing          map[string]int // the difference, by move
	Unreachable      int            // further pairs of an ideal lock, which did not come about with this one
	Grid             reports.Grid
}

// Missing counts the pairs that are not covered, and that take less than limit.
func (p *Plan) Missing(limit reports.Gravity) int {
	missing := map[*pair]bool{}
	for _, n := range p.reach() {
		for _, e := range n.edges {
			isDue := !e.pair.covered && !e.pair.foreign
			if isDue && e.path().takes < limit && e.pair.possible() {
				missing[e.pair] = true
			}
		}
	}
	return len(missing)
}

// Coverage counts the pairs.
func (p *Plan) Coverage() Coverage {
	c := Coverage{Missing: map[string]int{}, Grid: reports.Grid{}}
	planned := map[*pair]bool{}
	for _, n := range p.reach() {
		for _, e := range n.edges {
			planned[e.pair] = e.pair.possible()
		}
	}
	for _, one := range p.pairs {
		switch {
		case one.foreign:
			continue
		case one.covered:
			c.Covered++
			c.Planned++
		case planned[one]:
			c.Missing[one.move]++
			c.Planned++
		default:
			c.Unreachable++
			continue
		}
		cell := reports.Cell{Move: one.move}
		if one.of != "" {
			cell = reports.Cell{Move: one.of, With: one.move}
		}
		c.Grid.Add(cell, one.covered)
	}
	return c
}
