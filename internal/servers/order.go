package servers

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
)

// needs returns the names of the servers that must start before n.
func (n *Node) needs() []string {
	if n.software.Needs == nil {
		return nil
	}
	return n.software.Needs(n.server)
}

// inOrder starts groups of servers concurrently. Each group waits until the servers
// that it needs are ready. It does not wait for servers of earlier calls.
func (l *Local) inOrder(ctx context.Context, groups [][]*Node) error {
	serves := map[string]chan struct{}{}
	for _, g := range groups {
		for _, n := range g {
			serves[n.Name()] = make(chan struct{})
		}
	}
	if err := l.checkOrder(groups); err != nil {
		return err
	}
	return forEach(ctx, groups, func(ctx context.Context, group []*Node) error {
		for _, n := range group {
			for _, name := range n.needs() {
				ready, ok := serves[name]
				if !ok {
					continue
				}
				select {
				case <-ready:
				case <-ctx.Done():
					return context.Cause(ctx)
				}
			}
		}
		if err := l.startGroup(ctx, group); err != nil {
			return err
		}
		for _, n := range group {
			close(serves[n.Name()])
		}
		return nil
	})
}

// checkOrder returns an error if a server needs one that does not exist, or
// if servers need each other, so that none could ever start.
func (l *Local) checkOrder(groups [][]*Node) error {
	waiting := slices.Clone(groups)
	starting := map[string]bool{}
	for _, g := range groups {
		for _, n := range g {
			starting[n.Name()] = true
		}
	}
	for _, g := range groups {
		for _, n := range g {
			for _, name := range n.needs() {
				if _, err := l.node(name); err != nil {
					return fmt.Errorf("server %s needs %s: %w", n.Name(), name, err)
				}
			}
		}
	}
	for len(waiting) > 0 {
		blocked := slices.DeleteFunc(slices.Clone(waiting), func(g []*Node) bool {
			return !slices.ContainsFunc(g, func(n *Node) bool {
				return slices.ContainsFunc(n.needs(), func(name string) bool { return starting[name] })
			})
		})
		if len(blocked) == len(waiting) {
			var names []string
			for _, g := range blocked {
				names = append(names, g[0].Name())
			}
			return fmt.Errorf("the servers %s cannot start: each of them needs another one to start first", strings.Join(names, ", "))
		}
		for _, g := range waiting {
			if !slices.ContainsFunc(blocked, func(b []*Node) bool { return b[0] == g[0] }) {
				for _, n := range g {
					delete(starting, n.Name())
				}
			}
		}
		waiting = blocked
	}
	return nil
}

func (l *Local) node(name string) (*Node, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.nodes[name]
	if n == nil {
		return nil, fmt.Errorf("there is no server named %q", name)
	}
	return n, nil
}

// reach returns the server named target, with the address at which the server named
// source reaches it. The target must have started.
func (l *Local) reach(source, target string) (Peer, error) {
	n, err := l.node(target)
	if err != nil {
		return Peer{}, err
	}
	if n.program == nil {
		return Peer{}, fmt.Errorf("%s runs inside lockcheck, so %s cannot use it", target, source)
	}
	at, err := l.addressFor(n)
	if err != nil {
		return Peer{}, fmt.Errorf("address of %s: %w", target, err)
	}
	if l.options.Peer != nil {
		if at, err = l.options.Peer(target, at, []string{source}); err != nil {
			return Peer{}, fmt.Errorf("address of %s for %s: %w", target, source, err)
		}
	}
	return Peer{at, n.program}, nil
}

// addressFor returns the address at which other servers reach a server's program.
func (l *Local) addressFor(n *Node) (string, error) {
	u, err := url.Parse(n.program.URL())
	if err != nil {
		return "", err
	}
	if n.container != nil {
		return net.JoinHostPort(n.container.image.PeerHost(n.Name()), u.Port()), nil
	}
	return u.Host, nil
}
