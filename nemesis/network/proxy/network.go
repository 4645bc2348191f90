package proxy

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Network is what a mesh listens and dials on. Its connections have the methods
// CloseWrite and SetLinger of a [net.TCPConn].
type Network interface {
	// Reserve reserves a free port of the host and returns its address. The port refuses
	// connections until the mesh listens on it. The mesh calls release when it closes.
	Reserve(host netip.Addr) (addr string, release func() error, err error)
	Listen(addr string) (net.Listener, error)
	// DialFrom connects to remote from the local address. The zero value of local means
	// any address.
	DialFrom(ctx context.Context, local netip.Addr, remote string) (net.Conn, error)
}

// socket is a connection of a Network.
type socket interface {
	net.Conn
	CloseWrite() error
	SetLinger(sec int) error
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// tcp is the machine's own network.
type tcp struct{}

// Reserve implements Network. It binds a socket to a free port without listening on it, so
// the port refuses connections. SO_REUSEPORT lets a second socket of the same user listen
// on the port later.
func (tcp) Reserve(host netip.Addr) (addr string, release func() error, err error) {
	syscall.ForkLock.RLock()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	if err == nil {
		unix.CloseOnExec(fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return "", nil, fmt.Errorf("make a socket: %w", err)
	}
	fail := func(err error) (string, func() error, error) {
		unix.Close(fd)
		return "", nil, fmt.Errorf("reserve a port of %s: %w", host, err)
	}
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1); err != nil {
		return fail(err)
	}
	if err := freeBind(fd); err != nil && !host.IsLoopback() {
		return fail(err)
	}
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: host.As4()}); err != nil {
		return fail(err)
	}
	name, err := unix.Getsockname(fd)
	if err != nil {
		return fail(err)
	}
	port := uint16(name.(*unix.SockaddrInet4).Port)
	return netip.AddrPortFrom(host, port).String(), func() error { return unix.Close(fd) }, nil
}

// Listen implements Network.
func (tcp) Listen(addr string) (net.Listener, error) {
	share := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		var err error
		if e := raw.Control(func(fd uintptr) {
			err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1)
			if err == nil {
				_ = freeBind(int(fd)) // allows an address that does not exist yet
			}
		}); e != nil {
			return e
		}
		return err
	}}
	return share.Listen(context.Background(), "tcp4", addr)
}

// DialFrom implements Network. remote may also be the path of a Unix socket.
func (tcp) DialFrom(ctx context.Context, local netip.Addr, remote string) (net.Conn, error) {
	var dialer net.Dialer
	if filepath.IsAbs(remote) {
		c, err := dialer.DialContext(ctx, "unix", remote)
		if err != nil {
			return nil, err
		}
		return unixSocket{c.(*net.UnixConn)}, nil
	}
	if local.IsValid() {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(local, 0))
	}
	return dialer.DialContext(ctx, "tcp", remote)
}

// unixSocket is a socket that can only be closed, not reset.
type unixSocket struct{ *net.UnixConn }

func (unixSocket) SetLinger(int) error { return nil }
