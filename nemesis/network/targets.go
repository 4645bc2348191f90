// Package network registers the faults of links between nodes: partitions of all
// shapes, one-way cuts, slow links, and connections that are reset or refused.
// Their targets are nodes of a proxy.Mesh. Each fault proves its effect with
// probes before, during and after it. Probes are connections that pass through
// the same proxies, rules and queues as real traffic.
//
// Package netns has a fault that a proxy cannot cause: it drops packets.
package network

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Linked is a nemesis.Target that is also a node of a mesh. Its name is the same in both.
type Linked interface {
	nemesis.Target
	Links() *proxy.Mesh
}

// Scoped is a target at the moment of one of its messages. Resets and slowdowns affect only the
// connection of that message, so that the target's other connections can overtake it.
type Scoped interface {
	Scope() *proxy.Scope
}

// scope is a whole mesh, or one connection.
type scope interface {
	Probe(context.Context, proxy.Link) (*proxy.Probe, error)
	Slow(...proxy.Slowdown) (*proxy.Trouble, error)
	Reset(proxy.Link) (int, error)
	Stats(proxy.Link) (proxy.Stats, error)
	Troubled(proxy.Link) bool
}

// scopeOf returns the scope of a Scoped target, or else the mesh.
func scopeOf(mesh *proxy.Mesh, targets []nemesis.Target) scope {
	if s, ok := targets[0].(Scoped); ok {
		return s.Scope()
	}
	return mesh
}

// meshOf returns the mesh that contains all targets, and their names.
func meshOf(fault string, targets []nemesis.Target) (*proxy.Mesh, []string, error) {
	if len(targets) == 0 {
		return nil, nil, errors.New(fault + ": no target")
	}
	var mesh *proxy.Mesh
	var names []string
	for _, t := range targets {
		linked, ok := t.(Linked)
		if !ok || linked.Links() == nil {
			return nil, nil, fmt.Errorf("%s: the connections of %s do not pass through proxies", fault, t.Name())
		}
		if mesh != nil && mesh != linked.Links() {
			return nil, nil, fmt.Errorf("%s: %s and %s are in different networks", fault, names[0], t.Name())
		}
		mesh = linked.Links()
		names = append(names, t.Name())
	}
	if err := known(fault, mesh, names); err != nil {
		return nil, nil, err
	}
	return mesh, names, nil
}

// known returns an error if a name is not the name of a node.
func known(fault string, mesh *proxy.Mesh, names []string) error {
	all := nodes(mesh)
	for _, name := range names {
		if !slices.Contains(all, name) {
			return fmt.Errorf("%s: no link leads to or from %s: there are only links between %s", fault, name, strings.Join(all, ", "))
		}
	}
	return nil
}

// nodes returns the names of all nodes of a mesh, sorted.
func nodes(mesh *proxy.Mesh) []string {
	all := map[string]bool{}
	for _, l := range mesh.Links() {
		all[l.Source], all[l.Target] = true, true
	}
	return slices.Sorted(maps.Keys(all))
}
