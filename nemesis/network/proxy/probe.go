package proxy

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"
)

// A Probe is a connection that the mesh opens through a link to test it. It dials the same
// address as the link's source and is subject to the same rules and toxics as real
// traffic, but leads to an echo server in the mesh. So it shows the state of the link
// even if the target is down or slow, and it does not disturb the target. A probe is not
// safe for concurrent use.
type Probe struct {
	link   Link
	mesh   *Mesh
	scope  *Scope // nil if it tests faults on the whole link
	socket net.Conn
	seq    uint64
	sentAt time.Time

	signal chan struct{} // capacity 1: a field below has changed
	mu     sync.Mutex
	taken  bool // the proxy has accepted it
	queued bool // it is waiting for the link to heal
	conn   *conn
	echoed uint64 // last number that came back
	took   time.Duration
	failed error // the connection has ended
	closed bool
}

// Fate is what happened to data that a probe sent.
type Fate int

const (
	Answered    Fate = iota // the echo came back
	StoppedUp               // held or dropped on its way up
	StoppedDown             // it arrived, but its echo is held or dropped
	Waiting                 // its connection is waiting for the link to heal
	CutOff                  // its connection was refused or reset
)

func (f Fate) String() string {
	return [...]string{"answered", "stopped on its way", "stopped on its way back", "waiting for a connection", "partitioned"}[f]
}

// Probe opens a probe. If the link refuses it, the error wraps
// syscall.ECONNREFUSED or ECONNRESET. The caller must Close it.
func (m *Mesh) Probe(ctx context.Context, l Link) (*Probe, error) { return m.probe(ctx, l, nil) }

func (m *Mesh) probe(ctx context.Context, l Link, scope *Scope) (*Probe, error) {
	m.mu.Lock()
	found, err := m.find(l)
	if err != nil {
		m.mu.Unlock()
		return nil, fmt.Errorf("probe: %w", err)
	}
	addr := found.listeners[0].addr
	m.mu.Unlock()

	p := &Probe{link: l, mesh: m, scope: scope, signal: make(chan struct{}, 1)}
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	m.dialing.Lock() // until the proxy can find it in probes
	// With another local address, such as that of a container bridge, the engine's
	// rules would change the source address.
	p.socket, err = m.net.DialFrom(dialing, loopback, addr)
	if err == nil {
		m.probes[p.key()] = p
	}
	m.dialing.Unlock()
	if err != nil {
		return nil, fmt.Errorf("probe %s: %w", l, err)
	}
	go p.listen()
	if _, err := p.until(ctx, func() (Fate, bool) { return CutOff, p.taken }); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// probeKey is the pair of addresses of a connection. One address is not enough:
// connections to different listeners may have the same local port.
type probeKey struct {
	from, to string
}

func (p *Probe) key() probeKey {
	return probeKey{p.socket.LocalAddr().String(), p.socket.RemoteAddr().String()}
}

// probeOf returns the probe that opened a connection, or nil.
func (m *Mesh) probeOf(client net.Conn) *Probe {
	m.dialing.Lock()
	defer m.dialing.Unlock()
	key := probeKey{client.RemoteAddr().String(), client.LocalAddr().String()}
	p := m.probes[key]
	delete(m.probes, key)
	if p != nil {
		p.update(func() { p.taken = true })
	}
	return p
}

func (p *Probe) update(change func()) {
	p.mu.Lock()
	change()
	p.mu.Unlock()
	p.caught()
}

// The proxy calls caught, waits and reached to report events.
func (p *Probe) caught() {
	select {
	case p.signal <- struct{}{}:
	default:
	}
}
func (p *Probe) waits() { p.update(func() { p.queued = true }) }
func (p *Probe) reached(c *conn) {
	p.update(func() {
		p.conn, p.queued = c, false
		if p.closed {
			c.abort()
		}
	})
}

const frameHeader = 12 // length of the frame, and its number

// listen reads the echoes.
func (p *Probe) listen() {
	in := bufio.NewReaderSize(p.socket, 256)
	var head [frameHeader]byte
	for {
		_, err := io.ReadFull(in, head[:])
		if err == nil {
			_, err = in.Discard(int(binary.BigEndian.Uint32(head[:])))
		}
		now := time.Now()
		if err != nil {
			p.update(func() { p.failed = err })
			return
		}
		p.update(func() {
			p.echoed = binary.BigEndian.Uint64(head[4:])
			p.took = now.Sub(p.sentAt)
		})
	}
}

// Try sends payload and returns as soon as its fate is known: the echo came
// back, or the proxy has stopped it.
func (p *Probe) Try(ctx context.Context, payload []byte) (Fate, error) {
	p.mu.Lock()
	var up, down int64
	if p.conn != nil {
		up, down = p.conn.up.stopped.Load(), p.conn.down.stopped.Load()
	}
	p.seq++
	p.sentAt = time.Now()
	p.mu.Unlock()

	frame := make([]byte, frameHeader, frameHeader+len(payload))
	binary.BigEndian.PutUint32(frame, uint32(len(payload)))
	binary.BigEndian.PutUint64(frame[4:], p.seq)
	if deadline, ok := ctx.Deadline(); ok {
		p.socket.SetWriteDeadline(deadline)
	}
	if _, err := p.socket.Write(append(frame, payload...)); err != nil {
		if IsCut(err) {
			return CutOff, nil
		}
		return CutOff, fmt.Errorf("probe %s: %w", p.link, err)
	}
	fate, err := p.until(ctx, func() (Fate, bool) {
		switch {
		case p.echoed == p.seq:
			return Answered, true
		case p.queued:
			return Waiting, true
		case p.conn != nil && p.conn.up.stopped.Load() > up:
			return StoppedUp, true
		case p.conn != nil && p.conn.down.stopped.Load() > down:
			return StoppedDown, true
		}
		return 0, false
	})
	if IsCut(err) {
		return CutOff, nil
	}
	return fate, err
}

// Delivered waits until all sent data has come back.
func (p *Probe) Delivered(ctx context.Context) error {
	_, err := p.until(ctx, func() (Fate, bool) { return Answered, p.echoed == p.seq })
	return err
}

// Took returns the time from the last Try to its echo.
func (p *Probe) Took() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.took
}

// Pieces returns in how many writes the proxy has passed on the probe's data, and its echo.
func (p *Probe) Pieces() (up, down int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conn == nil {
		return 0, 0
	}
	return p.conn.target.writes.Load(), p.conn.client.writes.Load()
}

// Ended waits until the connection has ended, and returns the error.
func (p *Probe) Ended(ctx context.Context) error {
	_, err := p.until(ctx, func() (Fate, bool) { return CutOff, false })
	return err
}

// until waits until known returns true, the connection ends, or ctx ends.
func (p *Probe) until(ctx context.Context, known func() (Fate, bool)) (Fate, error) {
	for {
		p.mu.Lock()
		fate, ok := known()
		failed := p.failed
		p.mu.Unlock()
		if ok {
			return fate, nil
		}
		if failed != nil {
			return CutOff, fmt.Errorf("probe %s: %w", p.link, failed)
		}
		select {
		case <-p.signal:
		case <-ctx.Done():
			return CutOff, fmt.Errorf("probe %s: %w", p.link, ctx.Err())
		}
	}
}

// IsCut reports whether a probe's error means that the link refused or ended
// its connection.
func IsCut(err error) bool {
	for _, cut := range []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.ECONNREFUSED, syscall.EPIPE} {
		if errors.Is(err, cut) {
			return true
		}
	}
	return false
}

// Close ends the probe.
func (p *Probe) Close() {
	p.mesh.dialing.Lock()
	delete(p.mesh.probes, p.key())
	p.mesh.dialing.Unlock()
	p.socket.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	if p.conn != nil {
		p.conn.abort() // a cut would hold the end of its streams
	}
}

// sink is the echo server for probes.
type sink struct {
	ln   net.Listener
	addr string
	busy sync.WaitGroup
}

func newSink(n Network) (*sink, error) {
	ln, err := n.Listen(netip.AddrPortFrom(loopback, 0).String())
	if err != nil {
		return nil, err
	}
	s := &sink{ln: ln, addr: ln.Addr().String()}
	s.busy.Go(func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			// Ends when the proxy closes its end, which it does for every probe.
			s.busy.Go(func() {
				defer c.Close()
				buf := copyBuffers.Get().(*[32 << 10]byte)
				defer copyBuffers.Put(buf)
				io.CopyBuffer(c, c, buf[:])
			})
		}
	})
	return s, nil
}

func (s *sink) close() error {
	err := s.ln.Close()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
