// Package proxy runs every connection between nodes through a TCP proxy in this
// process, built from toxiproxy's pipelines. Each link, an ordered pair of
// nodes, can be cut or slowed down in one or both directions.
//
// Three things look at bytes instead of messages: a partition's match, the count of answers, and
// greetings that go beyond a protocol's handshake, which are recognised by their sizes. Once the wire
// has listed enough messages and no fault waits, it stops reading, and handshakes are recognised so too.
//
// A userspace proxy has limits. connect() succeeds even if the link is cut. And the
// kernel exchanges keepalives and retransmissions with the proxy, not with the other end.
// Package netns has no such limits, since it drops packets.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/Shopify/toxiproxy/v2"
)

// dialTimeout limits the proxy's connect to a target, which is on this machine.
const dialTimeout = 5 * time.Second

// A Link is an ordered pair of nodes: the connections that Source opens to
// Target. Data from Source to Target travels up, replies travel down.
type Link struct {
	Source, Target string
}

func (l Link) String() string { return l.Source + "->" + l.Target }

// Mesh holds the proxies of one run. Its methods may be called concurrently.
type Mesh struct {
	net    Network
	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	api    *toxiproxy.ApiServer // toxiproxy's functions need it; it never listens
	sink   *sink                // target of the probes
	alive  sync.WaitGroup       // accept loops and connections

	strangers atomic.Int64 // connections from an unknown source

	// host returns this machine's address for connections from a source, see
	// SetHost; nil means 127.0.0.1.
	host func(source string) netip.Addr

	change sync.Mutex // held while rules change, so that gates get them in order

	mu        sync.Mutex // guards the fields below, and the fields of other types whose comments say so
	links     map[Link]*link
	listeners map[listenerKey]*listener
	upstreams map[upstreamKey]*upstream
	lastID    int
	examine   func(Message) Treatment // nil if nobody examines messages
	tap       func(Link) Tap          // nil if nobody taps connections
	filter    func(Link) Filter       // nil if nobody filters connections
	failure   error                   // the proxy's own first error, or nil
	closed    bool

	dialing sync.Mutex // held while a probe dials and until it is added to probes
	probes  map[probeKey]*Probe
}

type (
	upstreamKey struct{ target, addr string }
	listenerKey struct {
		source string // "" if several sources share it
		upstreamKey
	}
)

// upstream is the current address of a target.
type upstream struct {
	addr string // guarded by Mesh.mu
}

// NewMesh returns a mesh without links on the machine's own network. The caller
// must Close it.
func NewMesh() (*Mesh, error) { return NewMeshOn(tcp{}) }

// NewMeshOn is NewMesh on another network.
func NewMeshOn(n Network) (*Mesh, error) {
	s, err := newSink(n)
	if err != nil {
		return nil, fmt.Errorf("start the mesh: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &Mesh{
		net:       n,
		ctx:       ctx,
		cancel:    cancel,
		api:       &toxiproxy.ApiServer{Metrics: toxiproxy.NewMetricsContainer(nil)},
		sink:      s,
		links:     map[Link]*link{},
		listeners: map[listenerKey]*listener{},
		upstreams: map[upstreamKey]*upstream{},
		probes:    map[probeKey]*Probe{},
	}, nil
}

// SetHost replaces 127.0.0.1 as the address of all listeners that open from now on. host
// returns the address at which the given source connects. The source is "" if several
// sources share the listener. The address need not exist yet.
func (m *Mesh) SetHost(host func(source string) netip.Addr) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.host = host
}

// Listen returns a loopback address that forwards to targetAddr, a service of target.
// Only source may use it. Repeated calls return the same address.
func (m *Mesh) Listen(source, target, targetAddr string) (addr string, err error) {
	return m.ListenAt(loopback, source, target, targetAddr)
}

// ListenAt is like Listen, but listens on another IPv4 address than 127.0.0.1. SetHost takes
// precedence.
func (m *Mesh) ListenAt(host netip.Addr, source, target, targetAddr string) (addr string, err error) {
	if source == "" {
		return "", errors.New("a link needs the name of its source")
	}
	return m.listen(host, source, target, targetAddr, []string{source}, nil)
}

// Identify returns the node that opened a connection to the proxy, or an
// error if that is unknown.
type Identify func(accepted net.Conn) (source string, err error)

// ListenPeers returns one loopback address at which all sources reach the
// service of target at targetAddr. Use it for servers that advertise a single address to
// all their peers. identify, for example Owners.Identify, finds out which source opened a
// connection. Connections from any other program are reset, unless [Outsider] is among the
// sources. Repeated calls return the same
// address and ignore the sources.
func (m *Mesh) ListenPeers(target, targetAddr string, sources []string, identify Identify) (addr string, err error) {
	return m.listen(loopback, "", target, targetAddr, sources, identify)
}

// Outsider is a source for ListenPeers that stands for all programs without a link of their own.
// No fault affects their connections.
const Outsider = "(outsider)"

func (m *Mesh) listen(host netip.Addr, source, target, targetAddr string, sources []string, identify Identify) (string, error) {
	if target == "" || targetAddr == "" {
		return "", fmt.Errorf("a link needs its target's name and address, not %q and %q", target, targetAddr)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return "", net.ErrClosed
	}
	key := listenerKey{source, upstreamKey{target, targetAddr}}
	if ln, ok := m.listeners[key]; ok {
		return ln.addr, nil
	}
	up, ok := m.upstreams[key.upstreamKey]
	if !ok {
		up = &upstream{addr: targetAddr}
	}
	if m.host != nil {
		host = m.host(source)
	}
	ln, err := newListener(m, up, host)
	if err != nil {
		return "", fmt.Errorf("listen for %s on behalf of %s: %w", strings.Join(sources, ", "), target, err)
	}
	ln.identify = identify
	ln.links = map[string]*link{}
	for _, s := range sources {
		pair := Link{s, target}
		l, ok := m.links[pair]
		if !ok {
			l = newLink(pair)
			m.links[pair] = l
		}
		ln.links[s] = l
		l.listeners = append(l.listeners, ln)
	}
	m.upstreams[key.upstreamKey] = up
	m.listeners[key] = ln
	if identify == nil && ln.links[source].refused() {
		return ln.addr, nil
	}
	if err := ln.open(); err != nil {
		return "", err
	}
	return ln.addr, nil
}

// Forward treats a connection that was accepted elsewhere like one to the address from [Mesh.Listen]. It
// returns at once. Unless there is an error, the mesh closes the connection.
func (m *Mesh) Forward(source, target, targetAddr string, accepted *net.TCPConn) error {
	if _, err := m.Listen(source, target, targetAddr); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return net.ErrClosed
	}
	ln := m.listeners[listenerKey{source, upstreamKey{target, targetAddr}}]
	m.alive.Go(func() { m.serve(ln, accepted, func() {}) })
	return nil
}

// Move sends new connections for target's service at targetAddr to addr. Open connections stay.
func (m *Mesh) Move(target, targetAddr, addr string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	up, ok := m.upstreams[upstreamKey{target, targetAddr}]
	if !ok {
		return fmt.Errorf("no link leads to %s at %s", target, targetAddr)
	}
	up.addr = addr
	return nil
}

// Redirect is Move for the addresses that only one link has. Move no longer affects them.
func (m *Mesh) Redirect(name Link, addr string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	l, err := m.find(name)
	if err != nil {
		return err
	}
	for _, ln := range l.listeners {
		if ln.identify == nil {
			ln.upstream = &upstream{addr: addr}
		}
	}
	return nil
}

// Links returns all links, sorted, except those of [Outsider].
func (m *Mesh) Links() []Link {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := slices.SortedFunc(maps.Keys(m.links), func(a, b Link) int {
		return strings.Compare(a.String(), b.String())
	})
	return slices.DeleteFunc(all, func(l Link) bool { return l.Source == Outsider })
}

// Stats returns the traffic on a link so far.
func (m *Mesh) Stats(l Link) (Stats, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	found, err := m.find(l)
	if err != nil {
		return Stats{}, err
	}
	return found.stats(), nil
}

// find returns the state of a link. The caller must hold m.mu.
func (m *Mesh) find(l Link) (*link, error) {
	if found, ok := m.links[l]; ok {
		return found, nil
	}
	return nil, fmt.Errorf("there is no link %s", l)
}

// fail records an error of the proxy itself, for Close to return. Such an error disturbs a
// connection as a fault does, but does not appear in the history.
func (m *Mesh) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failure == nil {
		m.failure = fmt.Errorf("the proxy could not forward a connection: %w", err)
	}
}

// Close ends all connections and listeners, and returns when they are gone.
// Held data is lost. Close may be called repeatedly. It returns an error if the
// proxy ever failed to accept a connection, or ran out of file descriptors.
func (m *Mesh) Close() error {
	m.change.Lock()
	defer m.change.Unlock()
	m.mu.Lock()
	m.closed = true
	var listeners []*listener
	for _, ln := range m.listeners {
		listeners = append(listeners, ln)
	}
	var conns []*conn
	for _, l := range m.links {
		conns = slices.AppendSeq(conns, maps.Keys(l.conns))
	}
	m.mu.Unlock()

	m.cancel()
	var errs []error
	for _, ln := range listeners {
		errs = append(errs, ln.remove())
	}
	for _, c := range conns {
		c.abort()
	}
	errs = append(errs, m.sink.close())
	m.alive.Wait()
	m.sink.busy.Wait()
	return errors.Join(append(errs, m.failure)...)
}
