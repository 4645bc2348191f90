package proxy

import "context"

// A Scope confines a fault to one connection. Its methods are those of [Mesh], but they affect only
// that connection and the scope's own probes. Other faults leave these probes alone, unless they
// refuse connections.
type Scope struct {
	mesh *Mesh
	conn *conn
}

// Probe is like [Mesh.Probe]. Data that a slowdown delays counts as stopped, so [Probe.Try] does
// not wait for the end of the delay.
func (s *Scope) Probe(ctx context.Context, l Link) (*Probe, error) { return s.mesh.probe(ctx, l, s) }

// Slow is like [Mesh.Slow].
func (s *Scope) Slow(slowdowns ...Slowdown) (*Trouble, error) { return s.mesh.slow(s, slowdowns) }

// Reset is like [Mesh.Reset].
func (s *Scope) Reset(l Link) (int, error) { return s.mesh.reset(s, l) }

// Abandoned returns a channel that is closed when the source has closed the connection, or has lost it.
func (s *Scope) Abandoned() <-chan struct{} { return s.conn.abandoned }

// Stats returns the traffic of the whole link.
func (s *Scope) Stats(l Link) (Stats, error) { return s.mesh.Stats(l) }

// Troubled reports whether another fault refuses the scope's probes.
func (s *Scope) Troubled(name Link) bool {
	s.mesh.mu.Lock()
	defer s.mesh.mu.Unlock()
	l, err := s.mesh.find(name)
	return err == nil && l.refused()
}

// within reports whether a fault with a scope affects the connection. Faults on whole links have
// the scope nil.
func (c *conn) within(s *Scope) bool {
	if c.probe != nil {
		return c.probe.scope == s
	}
	return s == nil || s.conn == c
}
