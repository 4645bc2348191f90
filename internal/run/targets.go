package run

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/clock"
	"github.com/lockcheck/lockcheck/nemesis/disk"
	"github.com/lockcheck/lockcheck/nemesis/network/netns"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Faults act on clients, servers and the resource. This file defines these targets. Their
// methods give faults access to the run's powers.

// resourceNode is the name of the resource among the targets.
const resourceNode = "resource"

// target returns the client, the server or the resource with the name, as a target for
// a kind of fault.
func (e *environment) target(kind nemesis.Kind, name string) (nemesis.Target, error) {
	if name == resourceNode {
		return node{name, connected{e.powers}}, nil
	}
	if c, ok := e.processes[name]; ok {
		if isContained(c) && needsPatches(kind) {
			return nil, inconclusive{fmt.Errorf("fault %s is unavailable: %s runs behind an agent or in a container, where it gets no clock or disk of its own: use the fault command", kind.Name, name)}
		}
		return c, nil
	}
	i := slices.IndexFunc(e.nodes, func(n *servers.Node) bool { return n.Name() == name })
	if i < 0 && slices.ContainsFunc(e.options.Servers, func(s backends.Endpoint) bool { return s.Name == name }) {
		return serverOfOthers{name, e.id}, nil
	}
	if i < 0 {
		return nil, fmt.Errorf("no client and no server is named %q here", name)
	}
	s := serverTarget{e.nodes[i], connected{e.powers}}
	if isContained(s) && needsPatches(kind) {
		if err := e.powers.containers.Patched(); err != nil {
			return nil, inconclusive{fmt.Errorf("fault %s is unavailable: the container of %s gets no clock and disk of its own: %w", kind.Name, name, err)}
		}
	}
	if read := s.TimeSource(); read != nil {
		return &clockedServer{s, read}, nil
	}
	return s, nil
}

// needsPatches reports whether a kind of fault needs targets with their own clock or disk.
func needsPatches(kind nemesis.Kind) bool {
	return slices.Contains(kind.Needs, nemesis.Clock) || slices.Contains(kind.Needs, nemesis.Disk)
}

// isContained reports whether a target runs in a container.
func isContained(t nemesis.Target) bool {
	c, ok := t.(nemesis.Contained)
	return ok && c.Container() != nil
}

// connected gives a target the methods that network faults need.
type connected struct{ powers *powers }

// Links implements network.Linked.
func (c connected) Links() *proxy.Mesh { return c.powers.mesh }

// Namespaces implements netns.Inside.
func (c connected) Namespaces() *netns.Net {
	if c.powers.namespaces == nil {
		return nil
	}
	return c.powers.namespaces.net
}

// node has a name and connections. On its own, only network faults can hit it.
type node struct {
	name string
	connected
}

// Name implements nemesis.Target.
func (n node) Name() string { return n.name }

// Run implements nemesis.Member.
func (c *lockClient) Run() string { return c.powers.id }

// PIDs implements nemesis.Processes.
func (c *lockClient) PIDs() ([]int, error) {
	if c.container != nil {
		return c.container.PIDs()
	}
	return c.process.PIDs()
}

// Container implements nemesis.Contained.
func (c *lockClient) Container() nemesis.Container {
	if c.container != nil {
		return c.container
	}
	if a := c.process.Agent(); a != nil {
		return a
	}
	return nil
}

// Clock implements clock.Clocked.
func (c *lockClient) Clock() *clock.Control { return c.powers.clock(c.Name()) }

// serverTarget is a server as a target of faults.
type serverTarget struct {
	*servers.Node
	connected
}

// Run implements nemesis.Member.
func (s serverTarget) Run() string { return s.powers.id }

// Container implements nemesis.Contained.
func (s serverTarget) Container() nemesis.Container {
	if c := s.Node.Container(); c != nil {
		return c
	}
	return nil
}

// Clock implements clock.Clocked.
func (s serverTarget) Clock() *clock.Control { return s.powers.clock(s.Name()) }

// Disk implements disk.Disked.
func (s serverTarget) Disk() *disk.Control { return s.powers.disk(s.Name()) }

// clockedServer is a server whose clock can be read. Use it as a pointer: faults compare
// their targets, and a struct with a function cannot be compared.
type clockedServer struct {
	serverTarget
	read func(context.Context) (time.Time, error)
}

// ReadClock implements clock.Reader.
func (s *clockedServer) ReadClock(ctx context.Context) (time.Time, error) { return s.read(ctx) }
