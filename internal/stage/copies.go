package stage

import (
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// DataServer is the name of the server on which a whole program keeps its data, if that is not the
// lock's server.
const DataServer = "data"

// IsData reports whether a server is DataServer, or one that belongs to it, such as its replica.
func IsData(server string) bool {
	return server == DataServer || strings.HasPrefix(server, DataServer+"-")
}

// Copy is a copy of a whole program, as faults see it.
type Copy interface {
	nemesis.Processes
	nemesis.Parent
}

// copyNode is a Copy with its proxies.
type copyNode struct {
	member
	Copy
}

// Container implements nemesis.Contained.
func (n copyNode) Container() nemesis.Container {
	if c, ok := n.Copy.(nemesis.Contained); ok {
		return c.Container()
	}
	return nil
}

// Server is a server that the player has started, as faults see it.
type Server interface {
	nemesis.Processes
	Running() bool
	Kill(context.Context) error
	Restart(ctx context.Context, keepData bool) error
}

// AddServer registers such a server. It must be called before Join.
func (s *Stage) AddServer(e backends.Endpoint, version string, server Server) {
	s.nodes[e.Name] = struct {
		member
		Server
	}{s.member(e.Name), server}
	s.endpoints, s.report.Versions[e.Software] = append(s.endpoints, e), version
}

// Forward passes a connection of a copy through its proxy to a server; see [proxy.Mesh.Forward].
func (s *Stage) Forward(name, server, address string, accepted *net.TCPConn) error {
	return s.net.mesh.Forward(name, server, address, accepted)
}

// Join registers a copy as a target for faults, and returns the addresses of its proxies. It
// needs Config.Program. No other method of the stage may be called meanwhile.
func (s *Stage) Join(name string, c Copy) ([]backends.Endpoint, error) {
	s.nodes[name] = copyNode{s.member(name), c}
	if r, ok := s.platform.(*Real); ok {
		r.powers.owners.adopt(name, c.PIDs)
	}
	return s.net.routeAll(name, s.endpoints)
}

// Swap exchanges the processes of two copies, as faults see them. Their proxies keep their names.
func (s *Stage) Swap(a, b string) {
	first, second := s.nodes[a].(copyNode), s.nodes[b].(copyNode)
	first.Copy, second.Copy = second.Copy, first.Copy
	s.nodes[a], s.nodes[b] = first, second
}

// Listen passes each message of the clients to f; see [wire.Wire.Listen].
func (s *Stage) Listen(f func(wire.Message)) {
	if s.messages != nil {
		s.messages.wire.Listen(f)
	}
}

// Route returns the address of a proxy through which a copy reaches a server of the player's own.
func (s *Stage) Route(name, server, url string) (string, error) {
	return s.net.route(name, server, url)
}

// Reroute makes the proxies that lead to a server at one URL send new connections to another.
func (s *Stage) Reroute(server, from, to string) error {
	was, err1 := address.Parse(from)
	now, err2 := address.Parse(to)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	return s.net.mesh.Move(server, was.Hosts[0].Target(), now.Hosts[0].Target())
}

// Tap lets the player read and hold all later connections, in place of the stage's wire.
func (s *Stage) Tap(open func(proxy.Link) proxy.Tap) { s.net.mesh.Tap(open) }

// Split returns the lock's servers without those that only other servers use, and the second server.
func (s *Stage) Split(all []backends.Endpoint) (lock, data []backends.Endpoint) {
	for _, e := range all {
		hidden := slices.ContainsFunc(s.Needed, func(s backends.Server) bool { return s.Name == e.Name && s.Hidden })
		switch {
		case hidden:
		case IsData(e.Name):
			data = append(data, e)
		default:
			lock = append(lock, e)
		}
	}
	return lock, data
}

// Ports maps the direct port of each server, which passes no proxy, to the name of its software.
func (s *Stage) Ports() map[int]string {
	servers := map[int]string{}
	for _, e := range s.endpoints {
		if u, err := url.Parse(e.URL); err == nil {
			port, _ := strconv.Atoi(u.Port()) // no connection leads to port 0
			servers[port] = e.Software
		}
	}
	return servers
}
