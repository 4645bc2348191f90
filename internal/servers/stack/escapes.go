package stack

import (
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers/keeper"
	"github.com/lockcheck/lockcheck/internal/sys/sockets"
)

// escapes keeps the first connection that has left the project, or has gone around the proxies.
type escapes struct {
	inside []netip.Prefix // the networks of the project
	called atomic.Pointer[netip.AddrPort]
	first  atomic.Pointer[error]
}

// Escape returns an inconclusive error if a container has ever been seen with such a connection. Only DNS,
// HTTP and HTTPS may leave the project, because any other port may be that of a database.
func (s *Stack) Escape() error {
	for _, p := range s.allPods() {
		for _, to := range p.peers() {
			switch {
			case !s.isOutside(to.Addr()):
			case to.Addr() != s.unused && slices.Contains(keeper.OpenPorts, to.Port()):
				if s.copyAt(p.address) != "" {
					s.called.Store(&to)
				}
			default:
				s.noteEscape("%s connects to %s, which is outside the project and may be a database with real data. "+
					"Point it to a service of the compose file, or to {api}", p.owner, s.describe(to))
			}
		}
	}
	if err := s.first.Load(); err != nil {
		return *err
	}
	return nil
}

// OutsideCall returns an address outside the project that a copy has called on an open port, or nil.
func (s *Stack) OutsideCall() *netip.AddrPort { return s.called.Load() }

// Bypass is like Escape, but first looks whether a copy has a connection to a server that passes no proxy.
func (s *Stack) Bypass(name string) error {
	for _, to := range s.copies[name].peers() {
		for _, server := range s.Servers {
			if slices.Contains(server.addresses, to.Addr()) {
				s.noteEscape("a copy goes around the proxies: it has got the address of %s from DNS or another server, and not from /etc/hosts", server.Service)
			}
		}
	}
	return s.Escape()
}

// peers returns the addresses to which a pod has connected. An accepted connection can outlive its listener,
// so the ports of all earlier listeners count too.
func (p *pod) peers() (all []netip.AddrPort) {
	for _, x := range sockets.Of(p.pid) {
		if x.Listens {
			p.opened.Store(x.Local.Port(), true)
		} else if _, accepted := p.opened.Load(x.Local.Port()); !accepted {
			all = append(all, x.Remote)
		}
	}
	return all
}

func (e *escapes) noteEscape(format string, args ...any) {
	e.first.CompareAndSwap(nil, new(record.Inconclusive(fmt.Errorf(format, args...))))
}

func (s *Stack) isOutside(ip netip.Addr) bool {
	isContainer := func(network netip.Prefix) bool { return network.Contains(ip) && ip != network.Addr().Next() } // the gateway is this machine
	return ip == s.unused || !ip.IsLoopback() && !slices.ContainsFunc(s.inside, isContainer)
}

func (s *Stack) describe(to netip.AddrPort) string {
	if to.Addr() == s.unused {
		return fmt.Sprintf("port %d of this machine", to.Port())
	}
	return to.String()
}
