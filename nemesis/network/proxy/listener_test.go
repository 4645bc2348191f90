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

// hookedTCP calls a hook before each accept and each dial of the proxy. A hook may block, or return an error.
type hookedTCP struct {
	tcp
	accept, dial func() error
}

func (n hookedTCP) Listen(addr string) (net.Listener, error) {
	l, err := n.tcp.Listen(addr)
	if n.accept == nil || netip.MustParseAddrPort(addr).Port() == 0 { // port 0 is the echo server for probes
		return l, err
	}
	return hookedListener{l, n.accept}, err
}

func (n hookedTCP) DialFrom(ctx context.Context, local netip.Addr, remote string) (net.Conn, error) {
	if n.dial != nil {
		if err := n.dial(); err != nil {
			return nil, err
		}
	}
	return n.tcp.DialFrom(ctx, local, remote)
}

type hookedListener struct {
	net.Listener
	accept func() error
}

func (l hookedListener) Accept() (net.Conn, error) {
	if err := l.accept(); err != nil {
		return nil, err
	}
	return l.Listener.Accept()
}

// meshOn returns a mesh on a network, and the address at which A reaches a test server through it.
func meshOn(t *testing.T, n Network) (*Mesh, string) {
	t.Helper()
	m, err := NewMeshOn(n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Close() }) // unlike in newTestMesh, an error may be expected
	return m, listen(t, m, "A", "server", newLines(t).ln.Addr().String())
}

func TestAStormOfConnectionsWaitsInTheBacklog(t *testing.T) {
	const storm = 3 * mostOpening
	var accepts, dials atomic.Int64
	var tooMany atomic.Bool
	full, reachable := make(chan struct{}), make(chan struct{})
	_, addr := meshOn(t, hookedTCP{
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
	for _, c := range clients {
		c.say(t, "hello")
		c.hear(t, "re hello")
	}
	if tooMany.Load() {
		t.Errorf("%d calls of Accept while all dials were blocked, want at most %d", accepts.Load(), mostOpening)
	}
}

func TestConnectionsThatWaitForACutLeaveRoomForAProbe(t *testing.T) {
	m, addr := meshOn(t, tcp{})
	link := Link{"A", "server"}
	cut(t, m, Cut{Link: link, Up: true, Mode: Hold})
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
	for name, n := range map[string]hookedTCP{"accept": {accept: failOnce()}, "dial": {dial: failOnce()}} {
		t.Run(name, func(t *testing.T) {
			m, addr := meshOn(t, n)
			// The first connection meets the error, so it may break at any step. Read waits for its end.
			if first, err := net.Dial("tcp4", addr); err == nil {
				_ = first.(*net.TCPConn).CloseWrite()
				_ = first.SetDeadline(time.Now().Add(time.Minute))
				_, _ = first.Read(make([]byte, 1))
				_ = first.Close()
			}
			second := dial(t, addr)
			second.say(t, "hello")
			second.hear(t, "re hello")
			if err := m.Close(); !errors.Is(err, syscall.EMFILE) {
				t.Errorf("Close returned %v, want %v", err, syscall.EMFILE)
			}
		})
	}
}
