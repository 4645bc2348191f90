package memnet

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"
)

// Host is a simulated machine or process. All its traffic can be stopped. To others, it then
// looks like a real process that was frozen or killed, because they notice a process only by
// its connections. It is safe for concurrent use.
type Host struct {
	net *Net

	mu      sync.Mutex
	running chan struct{} // closed unless the host is frozen
	conns   map[*hostConn]struct{}
	dead    bool
}

// NewHost returns a running host.
func (n *Net) NewHost() *Host {
	h := &Host{net: n, running: make(chan struct{}), conns: map[*hostConn]struct{}{}}
	close(h.running)
	return h
}

// Freeze stops the host until Thaw is called. Meanwhile it reads nothing, and nothing that
// it writes reaches others.
func (h *Host) Freeze() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.frozen() && !h.dead {
		h.running = make(chan struct{})
	}
}

// Thaw resumes a frozen host.
func (h *Host) Thaw() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.frozen() {
		close(h.running)
	}
}

// frozen must be called with mu held.
func (h *Host) frozen() bool {
	select {
	case <-h.running:
		return false
	default:
		return true
	}
}

// Kill closes all connections of the host for ever. Data that it has already written still
// arrives.
func (h *Host) Kill() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.dead = true
	for c := range h.conns {
		c.Conn.Close()
	}
	if h.frozen() {
		close(h.running)
	}
}

// wait waits while the host is frozen. It returns at once if the host is dead.
func (h *Host) wait() {
	h.mu.Lock()
	running := h.running
	h.mu.Unlock()
	<-running
}

// Dial connects to an address. Most client libraries accept it as their dialer.
func (h *Host) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	h.wait()
	c, err := h.net.DialFrom(ctx, netip.Addr{}, addr)
	if err != nil {
		return nil, err
	}
	return h.own(c), nil
}

// own makes a connection part of the host's traffic.
func (h *Host) own(c net.Conn) net.Conn {
	hc := &hostConn{c.(*Conn), h}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.dead {
		c.Close()
	}
	h.conns[hc] = struct{}{}
	return hc
}

// Listen listens on an address, like [Net.Listen].
func (h *Host) Listen(addr string) (net.Listener, error) {
	l, err := h.net.Listen(addr)
	if err != nil {
		return nil, err
	}
	return hostListener{l, h}, nil
}

// hostListener is a listener of a host. It accepts connections even if the host is frozen,
// as the kernel of a real machine does for a frozen process.
type hostListener struct {
	net.Listener
	host *Host
}

// Accept implements net.Listener.
func (l hostListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.host.own(c), nil
}

// hostConn is a connection of a host.
type hostConn struct {
	*Conn
	host *Host
}

func (c *hostConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.host.wait()
	return n, err
}

func (c *hostConn) Write(b []byte) (int, error) {
	c.host.wait()
	return c.Conn.Write(b)
}

// Close returns at once, even if the host is frozen. The caller may hold a mutex, and
// virtual time would stand still while another goroutine waits for that mutex.
func (c *hostConn) Close() error {
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	delete(c.host.conns, c)
	if !c.host.frozen() {
		return c.Conn.Close()
	}
	c.Conn.SetDeadline(time.Unix(1, 0)) // ends waiting reads and writes
	go func(running chan struct{}) {
		<-running
		c.Conn.Close()
	}(c.host.running)
	return nil
}
