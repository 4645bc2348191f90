package logs

import (
	"cmp"
	"container/heap"
	"slices"
)

// markBackward marks the events of a file whose newest line comes first, as search tools export them.
func markBackward(events []event) {
	balance := 0
	for i := 1; i < len(events); i++ {
		balance += cmp.Compare(events[i].time, events[i-1].time)
	}
	for i := 0; balance < 0 && i < len(events); i++ {
		events[i].flags |= backward
	}
}

// rank orders the events of equal time as their files do.
func (e *event) rank() int64 {
	if e.flags&backward != 0 {
		return -int64(e.at)
	}
	return int64(e.at)
}

// order sorts the events by time. Events of equal time get an order that a correct lock could have
// had, if there is a simple one: a log in milliseconds often has a release and the next grant in the same.
func (r *reader) order() {
	if r.timeless {
		return
	}
	slices.SortFunc(r.events, func(a, b event) int {
		if a.time != b.time {
			return cmp.Compare(a.time, b.time)
		}
		return cmp.Or(cmp.Compare(a.index, b.index), cmp.Compare(a.rank(), b.rank()))
	})
	r.events = slices.CompactFunc(r.events, func(a, b event) bool { // only an index shows that a line is a copy
		return a.index >= 0 && a.index == b.index && a.time == b.time && a.process == b.process && a.key == b.key && a.op == b.op && a.phase == b.phase
	})
	if r.format != "" && len(r.files) == 1 { // Jepsen's lines are in the order of the events
		return
	}
	t := &ties{reader: r, open: make([]request, len(r.processes.all)), holding: map[claim]bool{}}
	for rest := r.events; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].time == rest[0].time {
			n++
		}
		if n == 1 {
			t.follow(&rest[0])
		} else {
			t.arrange(rest[:n])
		}
		rest = rest[n:]
	}
}

// claim is a client and a lock.
type claim struct{ process, key int32 }

// request is an operation that a client has invoked.
type request struct {
	op  operation
	key int32
}

func (q request) answeredBy(e *event) bool {
	return e.completes() && e.op == q.op && (e.key == q.key || e.key == 0 || q.key == 0)
}

// ties orders events of equal time. It follows all events to know what each client can do next.
type ties struct {
	*reader
	open    []request // by process
	holding map[claim]bool
	tied    []event // a copy of the events being arranged
	out     []event // those that have their place
	waiting lanes
}

func (t *ties) follow(e *event) {
	switch {
	case e.op == noOperation:
	case e.phase == invoked:
		t.open[e.process] = request{e.op, e.key}
	case e.completes() && e.flags&standalone == 0:
		t.open[e.process] = request{}
	}
	if c := (claim{e.process, e.key}); e.grants() {
		t.holding[c] = true
	} else if e.endsHold() {
		delete(t.holding, c)
	}
}

// laneOf returns what events have in common whose order among each other matters.
func (t *ties) laneOf(e *event) claim {
	if t.invokes[e.process] == 0 { // its threads may use several locks at once
		return claim{e.process, e.key}
	}
	return claim{process: e.process}
}

// arrange puts requests first, so that operations overlap, and grants last, so that holds do not.
func (t *ties) arrange(events []event) {
	t.tied, t.out = append(t.tied[:0], events...), events[:0]
	slices.SortStableFunc(t.tied, func(a, b event) int {
		x, y := t.laneOf(&a), t.laneOf(&b)
		return cmp.Or(cmp.Compare(x.process, y.process), cmp.Compare(x.key, y.key))
	})
	all := t.waiting[:0]
	for rest := t.tied; len(rest) > 0; {
		n := 1
		for n < len(rest) && t.laneOf(&rest[n]) == t.laneOf(&rest[0]) {
			n++
		}
		l := lane{events: rest[:n]}
		t.advance(&l, func(e *event) bool { return e.phase == invoked })
		all, rest = append(all, l), rest[n:]
	}
	t.waiting = all[:0]
	for _, l := range all {
		if t.advanceToGrant(&l) {
			t.waiting = append(t.waiting, l)
		}
	}
	for heap.Init(&t.waiting); len(t.waiting) > 0; {
		l := &t.waiting[0]
		if t.take(l); t.advanceToGrant(l) {
			heap.Fix(&t.waiting, 0)
		} else {
			heap.Pop(&t.waiting)
		}
	}
}

// lookAhead limits the search for a client's next event among those of equal time.
const lookAhead = 32

// advance takes events from a lane while they satisfy a condition.
func (t *ties) advance(l *lane, while func(*event) bool) {
	for len(l.events) > 0 {
		near := l.events[:min(len(l.events), lookAhead)]
		i := t.likeliest(near)
		next := near[i]
		copy(near[1:], near[:i])
		if near[0] = next; !while(&near[0]) {
			return
		}
		t.take(l)
	}
}

// advanceToGrant takes all events before a lane's next grant, and reports whether there is one.
func (t *ties) advanceToGrant(l *lane) bool {
	if t.advance(l, func(e *event) bool { return !e.grants() }); len(l.events) == 0 {
		return false
	}
	l.token = t.details[l.events[0].detail].token
	l.keeps = !slices.ContainsFunc(l.events[:min(len(l.events), lookAhead)], func(e event) bool { return e.endsHold() })
	return true
}

func (t *ties) take(l *lane) {
	t.follow(&l.events[0])
	t.out, l.events = append(t.out, l.events[0]), l.events[1:]
}

// likeliest returns the position of the event that fits best as a client's next one. Among equals, the
// order of the lines counts.
func (t *ties) likeliest(events []event) (best int) {
	most := 0
	for i := 0; i < len(events) && len(events) > 1 && most < certain; i++ {
		if fit := t.fit(&events[i], events); fit > most {
			best, most = i, fit
		}
	}
	return best
}

// Degrees to which an event fits as a client's next one.
const (
	impossible = iota
	unanswered // a request whose answer comes at a later time, so it is the last event of this one
	unusual    // an acquire by a holder, or something else by another client
	beforeUse  // a release, although the client also uses the lock at this time
	beginsHold // after the ends of other holds, so that other clients can get those locks
	certain
)

func (t *ties) fit(e *event, others []event) int {
	open := t.open[e.process]
	has := func(match func(*event) bool) bool {
		return slices.ContainsFunc(others, func(x event) bool { return x.key == e.key && match(&x) })
	}
	switch {
	case e.op == noOperation, e.op == lost, e.op == skip, open.answeredBy(e):
		return certain
	case open.op != noOperation, e.phase != invoked && e.flags&standalone == 0:
		return impossible
	case e.phase == invoked && !isAnswered(e, others):
		return unanswered
	case t.holding[claim{e.process, e.key}] == (e.op == acquire):
		return unusual
	case e.op == acquire:
		return beginsHold
	case e.op == release && has(func(x *event) bool { return x.op != release && x.op != acquire }) && !has((*event).grants):
		return beforeUse
	}
	return certain
}

func isAnswered(e *event, others []event) bool {
	return slices.ContainsFunc(others, func(x event) bool { return request{e.op, e.key}.answeredBy(&x) })
}

// lane is events of equal time that must stay in an order. Its other fields describe its next grant.
type lane struct {
	events []event
	keeps  bool // the hold outlasts this time
	token  int64
}

// lanes is a heap whose first lane has the grant that came first.
type lanes []lane

func (h lanes) Len() int      { return len(h) }
func (h lanes) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *lanes) Push(l any)   { *h = append(*h, l.(lane)) }

func (h *lanes) Pop() any {
	*h = (*h)[:len(*h)-1]
	return nil // nobody needs the empty lane
}

func (h lanes) Less(i, j int) bool {
	a, b := &h[i], &h[j]
	if a.keeps != b.keeps {
		return b.keeps
	}
	return cmp.Or(cmp.Compare(a.token, b.token), cmp.Compare(a.events[0].rank(), b.events[0].rank())) < 0
}
