package stack

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/internal/sys/sockets"
)

// watchInterval is the longest time for which a port of a service is open without its front.
const watchInterval = 500 * time.Millisecond

// relay has the listeners to which the names of the services lead in a copy. They are sockets of this process,
// but in the namespace of a pod. So they can have the usual ports, and this machine gets no open port.
type relay struct {
	listening sync.Mutex
	listeners map[netip.AddrPort]net.Listener // nil when the stack is closed
}

// openRelay listens for the calls of the outside API, and begins to watch the sockets of the pods.
func (s *Stack) openRelay() error {
	s.listeners = map[netip.AddrPort]net.Listener{}
	ctx, stop := context.WithCancel(context.Background())
	s.cleanups = append(s.cleanups, func() error { stop(); return s.closeListeners() })
	s.background.Go(func() {
		for sleep.For(ctx, watchInterval) {
			_ = s.mirrorPorts() // later calls return the same error
		}
	})
	return s.openStandIn(ctx)
}

// mirrorPorts listens on the ports that the other services have opened. A copy that waits for such a port thus
// waits as long as without a proxy.
func (s *Stack) mirrorPorts() (err error) {
	for name, p := range s.pods {
		if s.fronts[name].IsValid() {
			for _, at := range reachable(p.pid, p.address) {
				err = errors.Join(err, s.listenFor(name, at.Port(), at.String()))
			}
		}
	}
	return err
}

// reachable returns the addresses at which others can connect to the namespace of a process. own is one of its addresses.
func reachable(pid int, own netip.Addr) (all []netip.AddrPort) {
	for _, x := range sockets.Of(pid) {
		if ip := x.Local.Addr(); x.Listens && ip.IsUnspecified() {
			all = append(all, netip.AddrPortFrom(own, x.Local.Port()))
		} else if x.Listens && !ip.IsLoopback() {
			all = append(all, x.Local)
		}
	}
	return all
}

// listenFor forwards a port of a service's front to an address, unless it does so already.
func (s *Stack) listenFor(service string, port uint16, address string) error {
	return s.listen(service, port, func(from netip.Addr, c *net.TCPConn) error {
		return s.options.Forward(s.copyAt(from), service, address, c)
	})
}

// listen passes the connections to a port of a service's front to a function, unless that port has one already.
// It closes a connection if the function returns an error.
func (s *Stack) listen(service string, port uint16, take func(from netip.Addr, c *net.TCPConn) error) error {
	s.listening.Lock()
	defer s.listening.Unlock()
	front := netip.AddrPortFrom(s.fronts[service], port)
	if s.listeners == nil || s.listeners[front] != nil {
		return nil
	}
	l, err := s.pods[s.source.Subject].holder.Listen(front)
	if err != nil {
		return err
	}
	s.listeners[front] = l
	s.background.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			if take(c.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap(), c.(*net.TCPConn)) != nil {
				c.Close()
			}
		}
	})
	return nil
}

// copyAt returns the name of the copy with an address, or "".
func (s *Stack) copyAt(address netip.Addr) string {
	for name, p := range s.copies {
		if p.address == address {
			return name
		}
	}
	return ""
}

func (r *relay) closeListeners() (err error) {
	r.listening.Lock()
	defer r.listening.Unlock()
	for _, l := range r.listeners {
		err = errors.Join(err, l.Close())
	}
	r.listeners = nil
	return err
}
