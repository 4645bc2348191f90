package stage

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/virtual"
	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/clock"
)

// machine is a server in virtual time as a target of faults. It keeps its address, its clock
// and its disk when the server restarts.
type machine struct {
	member
	net      *memnet.Net
	software virtual.Software
	addr     string
	clock    *clock.Control

	mu     sync.Mutex
	site   virtual.Site
	host   *memnet.Host
	server virtual.Server // nil while it is down
}

// newMachine returns a machine without a running server.
func (v *Virtual) newMachine(s backends.Server, software virtual.Software) *machine {
	m := &machine{member: v.stage.member(s.Name), net: v.net, software: software, addr: loopback, clock: clock.NewVirtual()}
	m.site = virtual.Site{Options: s.Options, Dir: filepath.Join(v.disks(), s.Name), Primary: s.Options[software.Primary]}
	m.site.Now = func() time.Time {
		now, _, _ := m.clock.Now() // fails only after Close
		return now
	}
	m.site.Reach = func(server string) (net.Conn, error) {
		addr, err := m.mesh.Listen(m.name, server, v.addrOf(server))
		if err != nil {
			return nil, err
		}
		return m.host.Dial(context.Background(), "tcp", addr)
	}
	return m
}

// start starts the server. The caller must hold mu, unless it starts for the first time.
func (m *machine) start() (err error) {
	m.host = m.net.NewHost()
	if m.site.Listener, err = m.host.Listen(m.addr); err != nil {
		return fmt.Errorf("start %s: %w", m.name, err)
	}
	m.addr = m.site.Addr().String()
	if m.server, err = m.software.Serve(m.site); err != nil {
		return fmt.Errorf("start %s: %w", m.name, err)
	}
	return nil
}

// Running implements nemesis.Restarter.
func (m *machine) Running() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.server != nil
}

// Kill implements nemesis.Restarter. It waits until the proxies have closed the clients' connections to the
// server. Otherwise a client's next request could use a dead connection, depending on the order of goroutines.
func (m *machine) Kill(context.Context) error {
	err := m.end()
	time.Sleep(time.Nanosecond) // in virtual time, a sleep ends only when all other goroutines are idle
	return err
}

// end ends the server. It does nothing if the server is down.
func (m *machine) end() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.server == nil {
		return nil
	}
	m.host.Kill()
	err := m.server.Close()
	if d, ok := m.server.(virtual.Durable); ok {
		m.site.Disk = d.Disk()
	}
	m.server = nil
	return err
}

// durable reports whether the server continues after a restart as if it had never stopped.
func (m *machine) durable() bool {
	d, ok := m.current().(virtual.Durable)
	return ok && d.Disk() != nil
}

// Restart implements nemesis.Restarter.
func (m *machine) Restart(ctx context.Context, keepData bool) error {
	if err := m.Kill(ctx); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !keepData {
		m.site.Disk = nil
		if err := os.RemoveAll(m.site.Dir); err != nil {
			return err
		}
	}
	return m.start()
}

// Role implements nemesis.Replicated.
func (m *machine) Role(context.Context) (string, error) {
	switch r := m.current().(type) {
	case nil:
		return "", fmt.Errorf("%s is down", m.name)
	case virtual.Replicated:
		if r.Replica() {
			return servers.Replica, nil
		}
		return servers.Primary, nil
	}
	return "", errors.ErrUnsupported
}

// Promote implements nemesis.Replicated.
func (m *machine) Promote(context.Context) error {
	r, ok := m.current().(virtual.Replicated)
	if !ok {
		return fmt.Errorf("%s is not a running server with replicas", m.name)
	}
	r.Promote()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.site.Primary = ""
	return nil
}

// Follow implements nemesis.Replicated.
func (m *machine) Follow(ctx context.Context, primary string) error {
	m.mu.Lock()
	m.site.Primary = primary
	m.mu.Unlock()
	return m.Restart(ctx, false) // a replica copies everything
}

// Container implements nemesis.Contained.
func (m *machine) Container() nemesis.Container {
	m.mu.Lock()
	defer m.mu.Unlock()
	return traffic{m.name, m.host, m.Kill}
}

// Clock implements clock.Clocked.
func (m *machine) Clock() *clock.Control {
	if _, ok := m.current().(virtual.Clocked); ok {
		return m.clock
	}
	return nil
}

// ReadClock implements clock.Reader.
func (m *machine) ReadClock(context.Context) (time.Time, error) {
	if c, ok := m.current().(virtual.Clocked); ok {
		return c.Time()
	}
	return time.Time{}, fmt.Errorf("%s does not answer", m.name)
}

func (m *machine) current() virtual.Server {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.server
}
