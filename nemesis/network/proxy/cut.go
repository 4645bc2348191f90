package proxy

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
)

// A Cut stops the traffic on a link.
type Cut struct {
	Link
	// Up and Down select the directions to cut. The mode Refuse always cuts both, because
	// it affects whole connections.
	Up, Down bool
	Mode     Mode
	// Match lets each stream pass until the content that it looks for appears. The cut
	// stops that content and everything after it. Nil stops all streams at once.
	Match Matcher
	// Established lets clients open and greet the target on new connections during the cut. A
	// greeting is what a Tap calls a handshake, and the first messages of a connection, as long
	// as they have the same sizes as those of the previous one. If neither Established nor Match
	// is set, new connections wait: the client believes that it is connected, but the target sees
	// the connection only after the cut has healed, and only if the client is still there.
	Established bool
}

// A Slowdown makes a link slow without cutting it.
type Slowdown struct {
	Link
	Up, Down bool // affected directions
	Pace     Pace
}

type scopedSlowdown struct {
	Slowdown
	scope *Scope // nil for the whole link
}

// Trouble represents cuts, slowdowns or a tally in effect.
type Trouble struct {
	mesh   *Mesh
	id     int
	links  []*link
	before map[*link]int64 // how many bytes had been stopped before, in the directions of the cut
	once   sync.Once
	err    error
}

// Hit reports whether cuts that are still in effect have held or dropped data. Probes do not
// count.
func (t *Trouble) Hit() bool {
	t.mesh.mu.Lock()
	defer t.mesh.mu.Unlock()
	for l, before := range t.before {
		if l.stopped(l.cuts[t.id]) > before {
			return true
		}
	}
	return false
}

// Cut applies all cuts, at most one per link. When it returns, they stop
// everything except what has already left the proxy. The effects of several calls
// add up. Heal must be called even after an error.
func (m *Mesh) Cut(cuts ...Cut) (*Trouble, error) {
	links := make([]Link, len(cuts))
	for i, c := range cuts {
		links[i] = c.Link
		if c.Mode != Refuse && !c.Up && !c.Down {
			return &Trouble{mesh: m}, fmt.Errorf("cut %s: no direction", c.Link)
		}
	}
	return m.trouble("cut", links, func(id int, i int, l *link) { l.cuts[id] = cuts[i] })
}

// Slow applies all slowdowns, at most one per link. Otherwise it works like Cut.
func (m *Mesh) Slow(slowdowns ...Slowdown) (*Trouble, error) { return m.slow(nil, slowdowns) }

func (m *Mesh) slow(scope *Scope, slowdowns []Slowdown) (*Trouble, error) {
	links := make([]Link, len(slowdowns))
	for i, s := range slowdowns {
		links[i] = s.Link
	}
	return m.trouble("slow", links, func(id int, i int, l *link) { l.slowdowns[id] = scopedSlowdown{slowdowns[i], scope} })
}

func (m *Mesh) trouble(what string, names []Link, add func(id int, i int, l *link)) (*Trouble, error) {
	m.change.Lock()
	defer m.change.Unlock()

	t := &Trouble{mesh: m}
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return t, fmt.Errorf("%s: the mesh is closed", what)
	}
	var links []*link
	for _, name := range names {
		l, err := m.find(name)
		if err == nil && slices.Contains(links, l) {
			err = fmt.Errorf("%s is named twice", name)
		}
		if err != nil {
			m.mu.Unlock()
			return t, fmt.Errorf("%s: %w", what, err)
		}
		links = append(links, l)
	}
	m.lastID++
	t.id, t.links, t.before = m.lastID, links, map[*link]int64{}
	for i, l := range links {
		add(t.id, i, l)
		t.before[l] = l.stopped(l.cuts[t.id])
	}
	m.mu.Unlock()
	return t, m.enforce(links)
}

// Heal ends the trouble. When it returns, held data is on its way in order.
// Connections that lost data are reset. It may be called repeatedly.
func (t *Trouble) Heal() error {
	t.once.Do(func() {
		t.mesh.change.Lock()
		defer t.mesh.change.Unlock()
		t.mesh.mu.Lock()
		for _, l := range t.links {
			delete(l.cuts, t.id)
			delete(l.slowdowns, t.id)
			delete(l.tallies, t.id)
		}
		t.mesh.mu.Unlock()
		t.err = t.mesh.enforce(t.links)
	})
	return t.err
}

// Reset resets the open connections on a link, and returns how many there were, not
// counting probes. New connections are accepted.
func (m *Mesh) Reset(name Link) (int, error) { return m.reset(nil, name) }

func (m *Mesh) reset(scope *Scope, name Link) (int, error) {
	m.mu.Lock()
	l, err := m.find(name)
	if err != nil {
		m.mu.Unlock()
		return 0, fmt.Errorf("reset: %w", err)
	}
	conns := slices.Collect(maps.Keys(l.conns))
	m.mu.Unlock()
	n := 0
	for _, c := range conns {
		if c.within(scope) && c.reset() && c.probe == nil {
			n++
		}
	}
	return n, nil
}

// Troubled reports whether any cut or slowdown is in effect on a link.
func (m *Mesh) Troubled(name Link) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	l, err := m.find(name)
	return err == nil && len(l.cuts)+len(l.slowdowns) > 0
}

// enforce applies the cuts of links to their listeners and connections. The
// caller must hold m.change.
func (m *Mesh) enforce(links []*link) error {
	var errs []error
	for _, l := range links {
		m.mu.Lock()
		refused := l.refused()
		listeners := slices.Clone(l.listeners)
		conns := slices.Collect(maps.Keys(l.conns))
		close(l.changed)
		l.changed = make(chan struct{})
		closed := m.closed
		m.mu.Unlock()

		for _, ln := range listeners {
			switch {
			case ln.identify != nil || closed:
				// Links that are not refused may share the listener, so it stays open.
				// Mesh.wait rejects the refused connections.
			case refused:
				ln.shut()
			default:
				if err := ln.open(); err != nil {
					errs = append(errs, fmt.Errorf("heal %s: %w", l.Link, err))
				}
			}
		}
		for _, c := range conns {
			if refused {
				c.reset()
				continue
			}
			m.mu.Lock()
			up, down := l.orders(c)
			upWhole, downWhole := l.whole()
			m.mu.Unlock()
			c.up.obey(up)
			c.down.obey(down)
			if upWhole && c.up.lost.Load() || downWhole && c.down.lost.Load() {
				c.reset()
			}
		}
	}
	return errors.Join(errs...)
}
