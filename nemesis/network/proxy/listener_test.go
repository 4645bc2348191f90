package proxy

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// strained is the machine's network, with hooks that can delay or fail its calls.
type strained struct {
	tcp
	accept, dial func() error
}

func (n strained) Listen(addr string) (net.Listener, error) {
	l, err := n.tcp.Listen(addr)
	if n.accept == nil || netip.MustParseAddrPort(addr).Port() == 0 { // only the sink has no reserved port
		return l, err
	}
	return strainedListener{l, n.accept}, err
}

func (n strained) DialFrom(ctx context.Context, local netip.Addr, remote string) (net.Conn, error) {
	if n.dial != nil {
		if err := n.dial(); err != nil {
			return nil, err
		}
	}
	return n.tcp.DialFrom(ctx, local, remote)
}

type strainedListener struct {
	net.Listener
	accept func() error
}

func (l strainedListener) Accept() (net.Conn, error) {
	if err := l.accept(); err != nil {
		return nil, err
	}
	return l.Listener.Accept()
}

// linkOn returns a mesh with the link from A to a server of lines, and the address of that link.
func linkOn(t *testing.T, n Network) (*Mesh, string) {
	t.Helper()
	m, err := NewMeshOn(n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Close() }) // tests that care have closed it
	addr, err := m.Listen("A", "server", newLines(t).ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	return m, addr
}

// echoes reports whether the server answers on a connection.
func echoes(c *client) bool {
	_ = c.SetDeadline(time.Now().Add(time.Minute)) // a broken connection fails the next calls too
	if _, err := c.Write([]byte("hello\n")); err != nil {
		return false
	}
	line, _ := c.in.ReadString('\n')
	return line == "re hello\n"
}

func TestAStormOfConnectionsWaitsInTheBacklog(t *testing.T) {
	const storm = 3 * mostOpening
	var accepts, dials atomic.Int64
	var tooMany atomic.Bool
	full, reachable := make(chan struct{}), make(chan struct{})
	_, addr := linkOn(t, strained{
		accept: func() error {
			select {
			case <-reachable:
			default:
				tooMany.Store(accepts.Add(1) > mostOpening)
			}
			return nil
		},
		dial: func() error {
			if dials.Add(1) == mostOpening {
				close(full)
			}
			<-reachable
			return nil
		},
	})
	var clients []*client
	for range storm {
		clients = append(clients, dial(t, addr))
	}
	<-full
	close(reachable)
	for i, c := range clients {
		if !echoes(c) {
			t.Fatalf("connection %d got no answer", i)
		}
	}
	if tooMany.Load() {
		t.Errorf("the proxy tried to accept %d connections before one reached the target, want %d", accepts.Load(), mostOpening)
	}
}

func TestConnectionsThatWaitForACutLeaveRoomForAProbe(t *testing.T) {
	m, addr := linkOn(t, tcp{})
	link := Link{"A", "server"}
	if _, err := m.Cut(Cut{Link: link, Up: true, Mode: Hold}); err != nil {
		t.Fatal(err)
	}
	for range 2 * mostOpening {
		dial(t, addr)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	p, err := m.Probe(ctx, link)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if fate, err := p.Try(ctx, nil); fate != Waiting || err != nil {
		t.Errorf("the probe is %v (%v), want %v", fate, err, Waiting)
	}
}

func TestTheProxyOutlivesALackOfFilesAndReportsIt(t *testing.T) {
	failOnce := func() func() error {
		var failed atomic.Bool
		return func() error {
			if failed.Swap(true) {
				return nil
			}
			return os.NewSyscallError("socket", syscall.EMFILE)
		}
	}
	for name, n := range map[string]strained{"accept": {accept: failOnce()}, "dial": {dial: failOnce()}} {
		t.Run(name, func(t *testing.T) {
			m, addr := linkOn(t, n)
			if first, err := net.Dial("tcp4", addr); err == nil { // the proxy may reset it at once
				_ = first.(*net.TCPConn).CloseWrite()
				_ = first.SetDeadline(time.Now().Add(time.Minute))
				_, _ = first.Read(make([]byte, 1)) // until the proxy has ended it
				_ = first.Close()
			}
			if !echoes(dial(t, addr)) {
				t.Error("the next connection got no answer")
			}
			if err := m.Close(); !errors.Is(err, syscall.EMFILE) {
				t.Errorf("Close returned %v, want %v", err, syscall.EMFILE)
			}
		})
	}
}
