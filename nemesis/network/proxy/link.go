package proxy

import (
	"sync/atomic"
)

// Mode is the effect of a cut, from the mildest to the strictest.
type Mode int

const (
	Pass   Mode = iota // no effect
	Hold               // data and the end of the stream are held back, and arrive when the cut heals
	Drop               // data never arrives; connections that lost data are reset when the cut heals
	Refuse             // connections are reset and new ones refused; if peers share the address, new ones are accepted and then reset
)

func (m Mode) String() string {
	return [...]string{"pass", "hold", "drop", "refuse"}[m]
}

// link is the state of a Link. Mesh.mu guards its fields, except counters.
type link struct {
	Link
	listeners []*listener
	cuts      map[int]Cut
	slowdowns map[int]scopedSlowdown
	tallies   map[int]*Tally
	conns     map[*conn]struct{}
	latest    *greeting     // of the latest connection, nil for none
	changed   chan struct{} // closed and replaced whenever cuts change

	up, down  counters
	opened    atomic.Int64
	waiting   atomic.Int64
	abandoned atomic.Int64
	refusals  atomic.Int64
	resets    atomic.Int64
}

// counters count the bytes of one direction.
type counters struct {
	passed, held, dropped atomic.Int64
}

// Stats describes the traffic on a link, without the mesh's own probes.
type Stats struct {
	Up, Down  Traffic
	Opened    int64 // connections that reached the target
	Open      int64 // opened connections that still exist
	Waiting   int64 // connections waiting for the link to heal
	Abandoned int64 // connections closed while waiting, which never reached the target
	Refused   int64 // connections refused by the proxy, but not those refused by the kernel because the port was closed
	Reset     int64 // connections that a fault ended
}

// Traffic counts bytes. Bytes that were held and then delivered count as Held and as
// Passed.
type Traffic struct {
	Passed, Held, Dropped int64
}

func newLink(l Link) *link {
	return &link{
		Link:      l,
		cuts:      map[int]Cut{},
		slowdowns: map[int]scopedSlowdown{},
		tallies:   map[int]*Tally{},
		conns:     map[*conn]struct{}{},
		changed:   make(chan struct{}),
	}
}

func (l *link) stats() Stats {
	s := Stats{
		Up:        l.up.traffic(),
		Down:      l.down.traffic(),
		Opened:    l.opened.Load(),
		Waiting:   l.waiting.Load(),
		Abandoned: l.abandoned.Load(),
		Refused:   l.refusals.Load(),
		Reset:     l.resets.Load(),
	}
	for c := range l.conns {
		if c.probe == nil {
			s.Open++
		}
	}
	return s
}

func (c *counters) traffic() Traffic {
	return Traffic{Passed: c.passed.Load(), Held: c.held.Load(), Dropped: c.dropped.Load()}
}

// stopped returns how many bytes were held or dropped so far in the directions of a cut.
func (l *link) stopped(c Cut) (n int64) {
	if c.Up {
		n += l.up.held.Load() + l.up.dropped.Load()
	}
	if c.Down {
		n += l.down.held.Load() + l.down.dropped.Load()
	}
	return n
}

// refused reports whether a cut refuses connections.
func (l *link) refused() bool {
	for _, c := range l.cuts {
		if c.Mode == Refuse {
			return true
		}
	}
	return false
}

// opening returns the effect of the cuts on new connections.
func (l *link) opening() Mode {
	strictest := Pass
	for _, c := range l.cuts {
		if c.Mode == Refuse || c.Match == nil && !c.Established {
			strictest = max(strictest, c.Mode)
		}
	}
	return strictest
}

// orders returns new orders for the gates of a connection.
func (l *link) orders(to *conn) (up, down orders) {
	for _, s := range l.slowdowns {
		if s.Up && to.within(s.scope) {
			up.pace = up.pace.and(s.Pace)
		}
		if s.Down && to.within(s.scope) {
			down.pace = down.pace.and(s.Pace)
		}
	}
	if !to.within(nil) {
		return up, down
	}
	for id, c := range l.cuts {
		if c.Up {
			up.rules = append(up.rules, newRule(id, c))
		}
		if c.Down {
			down.rules = append(down.rules, newRule(id, c))
		}
	}
	for id, t := range l.tallies {
		ask, answer := t.rules(id, l.Target)
		up.rules = append(up.rules, ask)
		down.rules = append(down.rules, answer)
	}
	return up, down
}

// whole reports for each direction whether no cut affects it.
func (l *link) whole() (up, down bool) {
	up, down = true, true
	for _, c := range l.cuts {
		up, down = up && !c.Up, down && !c.Down
	}
	return up, down
}

func newRule(id int, c Cut) rule {
	r := rule{id: id, mode: c.Mode}
	if c.Match != nil {
		r.match = c.Match()
	}
	return r
}
