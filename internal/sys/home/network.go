package home

import (
	"context"
	"io"
	"net"
	"net/netip"
	"sync"

	"github.com/hashicorp/yamux"
)

// Dialer returns a function that calls dial on the user's machine, and returns a connection that leads there.
// It must be called while the packages are initialised.
func Dialer(dial func(ctx context.Context, address string) (net.Conn, error)) func(context.Context, string) (net.Conn, error) {
	connect := offer(nameOf(dial), func(ctx context.Context, address string, s *Stream) {
		c, err := dial(ctx, address)
		if Reply(s, true, err); err == nil {
			defer context.AfterFunc(ctx, func() { c.Close() })()
			splice(s, c)
		}
	})
	return func(ctx context.Context, address string) (net.Conn, error) {
		if !Away() {
			return dial(ctx, address)
		}
		s, err := connect(address)
		if err != nil {
			return nil, err
		}
		defer context.AfterFunc(ctx, func() { s.Close() })()
		if _, err := Await[bool](s); err != nil {
			s.Close()
			return nil, err
		}
		return s, nil
	}
}

// Dial connects to a TCP address as the user's machine sees it.
var Dial = Dialer(dialTCP)

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// Listen opens a TCP port of the user's machine. The listener's address is a [*net.TCPAddr] of that machine.
// If this process is away, closing the listener also ends its connections.
func Listen(address string) (net.Listener, error) {
	if !Away() {
		return net.Listen("tcp", address)
	}
	s, err := listenAtHome(address)
	if err != nil {
		return nil, err
	}
	at, err := Await[netip.AddrPort](s)
	if err != nil {
		s.Close()
		return nil, err
	}
	return listener{multiplex(s.Conn, true), net.TCPAddrFromAddrPort(at)}, nil
}

// listener accepts a stream for each connection to a port of the user's machine. Its Close returns when that port is free.
type listener struct {
	*yamux.Session
	address net.Addr
}

func (l listener) Addr() net.Addr { return l.address }

var listenAtHome = Service(func(_ context.Context, address string, s *Stream) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		Reply(s, netip.AddrPort{}, err)
		return
	}
	Reply(s, l.Addr().(*net.TCPAddr).AddrPort(), nil)
	streams := multiplex(closing{s, l}, false)
	forward(l, func() (net.Conn, error) {
		c, err := streams.Open()
		return &Stream{Conn: c}, err
	})
})

// closing closes a listener before its stream.
type closing struct {
	*Stream
	listener net.Listener
}

func (c closing) Close() error {
	c.listener.Close()
	return c.Stream.Close()
}

// forward connects each connection of a listener to a new one, until the listener is closed.
func forward(l net.Listener, dial func() (net.Conn, error)) {
	for from, err := l.Accept(); err == nil; from, err = l.Accept() {
		go func() {
			if to, err := dial(); err == nil {
				splice(from, to)
			}
			from.Close()
		}()
	}
}

// splice copies in both directions until both have ended, and closes the connections.
func splice(a, b net.Conn) {
	var both sync.WaitGroup
	for _, pair := range [][2]net.Conn{{a, b}, {b, a}} {
		from, to := pair[0], pair[1]
		both.Go(func() {
			_, err := io.Copy(to, from)
			if half, ok := to.(interface{ CloseWrite() error }); !ok || err != nil || half.CloseWrite() != nil {
				to.Close()
			}
		})
	}
	both.Wait()
	a.Close()
	b.Close()
}

var tunnels = struct {
	sync.Mutex
	to map[string]net.Listener
}{to: map[string]net.Listener{}}

// Expose returns an address at which programs on the user's machine reach a TCP address of this process's machine.
// If this process is away, that is a tunnel on loopback. It is the same one until [Conceal] closes it.
func Expose(address string) (string, error) {
	if !Away() {
		return address, nil
	}
	tunnels.Lock()
	defer tunnels.Unlock()
	if tunnels.to[address] == nil {
		l, err := Listen("127.0.0.1:0")
		if err != nil {
			return "", err
		}
		tunnels.to[address] = l
		go forward(l, func() (net.Conn, error) { return net.Dial("tcp", address) })
	}
	return tunnels.to[address].Addr().String(), nil
}

// Conceal closes the tunnel to an address, if there is one.
func Conceal(address string) {
	tunnels.Lock()
	l := tunnels.to[address]
	delete(tunnels.to, address)
	tunnels.Unlock()
	if l != nil {
		l.Close()
	}
}
