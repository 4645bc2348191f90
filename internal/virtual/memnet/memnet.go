// Package memnet is a TCP network in memory. Its connections behave like those of the
// loopback interface, with one difference: package testing/synctest regards a goroutine
// that waits for them as idle. So programs that communicate over this network can run in
// virtual time.
package memnet

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
)

// Net is a network with its own addresses. It is safe for concurrent use.
type Net struct {
	mu        sync.Mutex
	port      uint16 // the last one assigned
	listeners map[string]*listener
}

// New returns a network on which nobody listens.
func New() *Net { return &Net{port: 10000, listeners: map[string]*listener{}} }

// backlog is how many connections a listener keeps until they are accepted.
const backlog = 128

// Reserve returns a free address of the host for [Net.Listen]. Until somebody listens
// there, connections are refused. release does nothing.
func (n *Net) Reserve(host netip.Addr) (addr string, release func() error, err error) {
	return netip.AddrPortFrom(host, n.nextPort()).String(), func() error { return nil }, nil
}

func (n *Net) nextPort() uint16 {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.port++
	return n.port
}

// Listen listens on an address. Port 0 means a free port.
func (n *Net) Listen(addr string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(addr)
	if err != nil {
		return nil, fmt.Errorf("listen: %w", err)
	}
	if at.Port() == 0 {
		at = netip.AddrPortFrom(at.Addr(), n.nextPort())
	}
	l := &listener{net: n, addr: net.TCPAddrFromAddrPort(at), accepted: make(chan *Conn, backlog), closed: make(chan struct{})}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[at.String()] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: l.addr, Err: os.NewSyscallError("bind", syscall.EADDRINUSE)}
	}
	n.listeners[at.String()] = l
	return l, nil
}

// Dial is [Net.DialFrom] with the signature that most client libraries want. The
// network must be "tcp" or "tcp4".
func (n *Net) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return n.DialFrom(ctx, netip.Addr{}, addr)
}

// DialFrom connects to the remote address. The connection comes from the local address, or,
// if that is the zero value, from the address of the remote host. DialFrom returns at once,
// even if nobody has accepted the connection yet.
func (n *Net) DialFrom(ctx context.Context, local netip.Addr, remote string) (net.Conn, error) {
	if err := ctx.Err(); err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	at, err := netip.ParseAddrPort(remote)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("%w (a network in memory has no host names)", err)}
	}
	refused := &net.OpError{Op: "dial", Net: "tcp", Addr: net.TCPAddrFromAddrPort(at), Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	if !local.IsValid() {
		local = at.Addr()
	}
	source := net.TCPAddrFromAddrPort(netip.AddrPortFrom(local, n.nextPort()))
	n.mu.Lock()
	defer n.mu.Unlock() // so that the listener is not closed meanwhile
	l := n.listeners[at.String()]
	if l == nil {
		return nil, refused
	}
	near, far := newPair(source, l.addr)
	select {
	case l.accepted <- far:
		return near, nil
	default:
		return nil, refused
	}
}

type listener struct {
	net      *Net
	addr     *net.TCPAddr
	accepted chan *Conn
	closed   chan struct{}
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.closed:
		return nil, l.errClosed("accept")
	}
}

func (l *listener) errClosed(op string) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: l.addr, Err: net.ErrClosed}
}

// Close implements net.Listener. It resets the connections that were not accepted.
func (l *listener) Close() error {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	if l.net.listeners[l.addr.String()] != l {
		return l.errClosed("close")
	}
	delete(l.net.listeners, l.addr.String())
	close(l.closed)
	for {
		select {
		case c := <-l.accepted:
			c.SetLinger(0)
			c.Close()
		default:
			return nil
		}
	}
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.addr }

// errReset is what a connection returns after the other end has reset it.
func errReset(op string) error { return os.NewSyscallError(op, syscall.ECONNRESET) }

// errPipe is what a connection returns when it can no longer be written to.
var errPipe = os.NewSyscallError("write", syscall.EPIPE)
