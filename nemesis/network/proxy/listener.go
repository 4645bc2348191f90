package proxy

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

const (
	// mostOpening limits how many connections a listener sets up at a time. Further
	// connections wait in the kernel's backlog, where they use no file descriptor.
	mostOpening = 32
	acceptPause = 20 * time.Millisecond // after accept has failed
)

// listener is a loopback port that stays reserved even while nobody listens on
// it. Connections are then refused, and no other program gets the port.
type listener struct {
	mesh     *Mesh
	addr     string
	upstream *upstream        // guarded by Mesh.mu
	identify Identify         // nil if there is only one source
	links    map[string]*link // by source; constant once it is open

	mu      sync.Mutex
	release func() error // gives up the reserved port; nil after remove
	ln      net.Listener
}

func newListener(m *Mesh, up *upstream, host netip.Addr) (*listener, error) {
	addr, release, err := m.net.Reserve(host)
	if err != nil {
		return nil, err
	}
	return &listener{mesh: m, addr: addr, upstream: up, release: release}, nil
}

// open starts accepting connections, unless it already does.
func (ln *listener) open() error {
	ln.mu.Lock()
	defer ln.mu.Unlock()
	if ln.ln != nil || ln.release == nil {
		return nil
	}
	l, err := ln.mesh.net.Listen(ln.addr)
	if err != nil {
		return err
	}
	ln.ln = l
	ln.mesh.alive.Go(func() { ln.accept(l) })
	return nil
}

// shut starts refusing connections.
func (ln *listener) shut() {
	ln.mu.Lock()
	defer ln.mu.Unlock()
	if ln.ln != nil {
		ln.ln.Close()
		ln.ln = nil
	}
}

// remove releases the port.
func (ln *listener) remove() error {
	ln.shut()
	ln.mu.Lock()
	defer ln.mu.Unlock()
	if ln.release == nil {
		return nil
	}
	err := ln.release()
	ln.release = nil
	return err
}

func (ln *listener) accept(l net.Listener) {
	opening := make(chan struct{}, mostOpening)
	for {
		opening <- struct{}{}
		admitNext := sync.OnceFunc(func() { <-opening })
		c, err := l.Accept()
		switch {
		case err == nil:
			ln.mesh.alive.Go(func() { ln.mesh.serve(ln, c.(socket), admitNext) })
		case errors.Is(err, net.ErrClosed):
			return
		default:
			ln.mesh.fail(err)
			sleep.For(ln.mesh.ctx, acceptPause)
			admitNext()
		}
	}
}
