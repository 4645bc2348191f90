package servers

import "context"

// SetPorts lets choose pick the ports of servers. take returns a free one.
func (l *Local) SetPorts(choose func(take func() (int, error)) (int, error)) {
	l.port = func() (int, error) { return choose(l.ports.take) }
}

// Nodes returns the servers by name.
func (l *Local) Nodes() map[string]*Node { return l.nodes }

// Check returns what Doctor reports about the requirement.
func (r Requirement) Check(ctx context.Context) Check { return r.check(ctx) }
