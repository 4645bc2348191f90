package proxy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/Shopify/toxiproxy/v2"
	"github.com/Shopify/toxiproxy/v2/stream"
)

// conn is a connection that has reached its target. Each direction has its own toxiproxy
// pipeline, which contains a gate.
type conn struct {
	link     *link
	probe    *Probe // nil for real traffic
	greeting *greeting
	filters  filters

	pipes    *toxiproxy.ToxicCollection
	up, down *gate
	client   *end
	target   *end
	kill     chan struct{}
	killed   sync.Once
	ended    sync.WaitGroup // waits for both directions

	abandoned chan struct{} // closed when the client has ended its stream
}

// end is one socket of a connection, as toxiproxy reads and writes it.
type end struct {
	*conn
	socket socket
	early  []byte      // read before the connection had reached its target
	wasRST atomic.Bool // reading failed: the peer reset the connection
	writes atomic.Int64

	writing sync.Mutex // keeps the results of the filters in order; see Scope.Flush
}

// Read implements io.Reader.
func (e *end) Read(b []byte) (int, error) {
	n, err := e.socket.Read(b)
	if e == e.client && n > 0 {
		e.greeting.add(n)
	} else if n > 0 {
		e.greeting.reply()
	}
	if err != nil && !errors.Is(err, io.EOF) {
		e.wasRST.Store(true)
		if e == e.client {
			e.up.aborted.Store(true)
		} else {
			e.down.aborted.Store(true)
		}
		return n, io.EOF
	}
	return n, err
}

// chunkSize limits what enters a pipeline at once. toxiproxy can lose the end of a chunk that is
// longer than the buffer of its reader, if another chunk is waiting.
const chunkSize = 32 << 10

// writeChunks writes data of any length to a pipeline.
func writeChunks(w io.Writer, data []byte) error {
	for chunk := range slices.Chunk(data, chunkSize) {
		if _, err := w.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}

// copyBuffers holds the buffers for toxiproxy's copying: two for each direction of each
// connection.
var copyBuffers = sync.Pool{New: func() any { return new([chunkSize]byte) }}

// WriteTo implements io.WriterTo.
func (e *end) WriteTo(w io.Writer) (int64, error) {
	if e == e.target {
		w = filteredReplies{&e.filters, w}
	}
	if len(e.early) > 0 {
		e.greeting.add(len(e.early))
		if err := writeChunks(w, e.early); err != nil {
			return 0, err
		}
	}
	buf := copyBuffers.Get().(*[chunkSize]byte)
	defer copyBuffers.Put(buf)
	n, err := io.CopyBuffer(w, struct{ io.Reader }{e}, buf[:])
	if e == e.client {
		close(e.abandoned)
	}
	return int64(len(e.early)) + n, err
}

// ReadFrom implements io.ReaderFrom.
func (e *end) ReadFrom(r io.Reader) (int64, error) {
	buf := copyBuffers.Get().(*[chunkSize]byte)
	defer copyBuffers.Put(buf)
	return io.CopyBuffer(struct{ io.Writer }{e}, r, buf[:])
}

// Write implements io.Writer. If the socket fails, Write aborts the connection, but returns
// no error: after an error, toxiproxy would leave the rest of its pipeline blocked forever.
func (e *end) Write(b []byte) (int, error) {
	e.writes.Add(1)
	e.send(b)
	return len(b), nil
}

func (e *end) send(data []byte) {
	if e == e.target {
		e.writing.Lock()
		defer e.writing.Unlock()
		data = e.filters.up(data)
		if len(data) == 0 { // even an empty write fails after the source has ended its stream, and would lose the last replies
			return
		}
	}
	if _, err := e.socket.Write(data); err != nil {
		e.abort()
	}
}

// Close implements io.Closer. toxiproxy calls it when everything for this end
// is written. The other direction may continue.
func (e *end) Close() error {
	defer e.ended.Done()
	from := e.client
	if e == from {
		from = e.target
	}
	if from.wasRST.Load() {
		e.abort()
		return nil
	}
	return e.socket.CloseWrite()
}

// abort resets both sides at once, and reports whether this was the first call.
func (c *conn) abort() (first bool) {
	c.killed.Do(func() {
		first = true
		close(c.kill)
		for _, e := range []*end{c.client, c.target} {
			e.socket.SetLinger(0)
			e.socket.Close()
		}
	})
	return first
}

// reset aborts the connection on behalf of a fault, and counts it.
func (c *conn) reset() bool {
	first := c.abort()
	if first && c.probe == nil {
		c.link.resets.Add(1)
	}
	return first
}

// serve handles an accepted connection until it ends. admitNext lets the listener accept another
// one, and must be idempotent. serve calls it when this one is set up, is refused, or waits for a cut to heal.
func (m *Mesh) serve(ln *listener, client socket, admitNext func()) {
	defer admitNext()
	refuse := func() {
		client.SetLinger(0)
		client.Close()
	}
	probe := m.probeOf(client)
	l := m.linkOf(ln, client, probe)
	if l == nil {
		m.strangers.Add(1)
		refuse()
		return
	}
	early, ok := m.wait(l, client, probe, admitNext)
	if !ok {
		refuse()
		return
	}

	addr := m.sink.addr
	if probe == nil {
		m.mu.Lock()
		addr = ln.upstream.addr
		m.mu.Unlock()
	}
	ctx, cancel := context.WithTimeout(m.ctx, dialTimeout)
	target, err := m.net.DialFrom(ctx, netip.Addr{}, addr)
	cancel()
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		m.fail(err)
	}
	if err != nil {
		refuse() // as without a proxy, except that the client's connect succeeded
		return
	}
	c, err := m.join(l, client, target.(socket), early, probe)
	if err != nil {
		target.Close()
		refuse()
		return
	}
	if probe == nil {
		l.opened.Add(1)
	}
	if probe != nil {
		probe.reached(c)
	}
	name := client.RemoteAddr().String()
	c.pipes.StartLink(m.api, name+" up", c.client, c.target, stream.Upstream)
	c.pipes.StartLink(m.api, name+" down", c.target, c.client, stream.Downstream)
	admitNext()
	c.ended.Wait()
	m.mu.Lock()
	delete(l.conns, c)
	m.mu.Unlock()
	client.Close()
	target.Close()
}

// linkOf returns the link of a connection, or nil if it is unknown.
func (m *Mesh) linkOf(ln *listener, client socket, probe *Probe) *link {
	switch {
	case probe != nil:
		return ln.links[probe.link.Source]
	case ln.identify == nil:
		for _, l := range ln.links {
			return l
		}
		return nil
	}
	source, err := ln.identify(client)
	if errors.Is(err, ErrNoOwner) || err == nil && ln.links[source] == nil {
		return ln.links[Outsider]
	} else if err != nil {
		return nil
	}
	return ln.links[source]
}

// wait returns once connections can be opened on a link. early is what the client has
// sent meanwhile. If ok is false, the caller must reset the connection: a cut refuses it or
// dropped its data, or the client or the mesh has closed it. A client that gave up must
// never reach the target: on a real network, it would never have connected. If a cut holds
// the connection up, wait calls admitNext first.
func (m *Mesh) wait(l *link, client socket, probe *Probe, admitNext func()) (early []byte, ok bool) {
	if probe != nil && probe.scope != nil {
		return nil, true
	}
	waits, lost := false, false
	count := &l.up
	if probe != nil {
		count = new(counters)
	}
	for {
		m.mu.Lock()
		mode, changed := l.opening(), l.changed
		if waits && (mode == Pass || mode == Refuse) && probe == nil {
			l.waiting.Add(-1)
		}
		if !waits && (mode == Hold || mode == Drop) && probe == nil {
			l.waiting.Add(1)
		}
		m.mu.Unlock()
		switch mode {
		case Pass:
			if lost && probe == nil {
				l.resets.Add(1)
			}
			return early, !lost && m.ctx.Err() == nil
		case Refuse:
			if probe == nil {
				l.refusals.Add(1)
			}
			return nil, false
		}
		waits = true
		admitNext()
		if probe != nil {
			probe.waits()
		}
		keep := func(b []byte) {
			if mode == Drop {
				count.dropped.Add(int64(len(b)))
				lost = lost || len(b) > 0
				return
			}
			count.held.Add(int64(len(b)))
			early = append(early, b...)
		}
		if err := m.readUntil(changed, client, keep, func() bool { return len(early) < holdLimit }); err != nil {
			if probe == nil {
				l.waiting.Add(-1)
				l.abandoned.Add(1)
			}
			return nil, false
		}
	}
}

// readUntil passes a client's data to keep, while there is room. It returns when
// changed is closed. If the client or the mesh closes first, it returns an error.
func (m *Mesh) readUntil(changed <-chan struct{}, client socket, keep func([]byte), room func() bool) error {
	stop := make(chan struct{})
	var watch sync.WaitGroup
	watch.Go(func() {
		select {
		case <-changed:
		case <-m.ctx.Done():
		case <-stop:
			return
		}
		client.SetReadDeadline(time.Unix(1, 0))
	})
	defer func() {
		close(stop)
		watch.Wait()
		client.SetReadDeadline(time.Time{})
	}()
	buf := make([]byte, 4096)
	for room() {
		n, err := client.Read(buf)
		keep(buf[:n])
		switch {
		case m.ctx.Err() != nil:
			return m.ctx.Err()
		case errors.Is(err, os.ErrDeadlineExceeded):
			return nil
		case err != nil:
			return err
		}
	}
	select {
	case <-changed:
		return nil
	case <-m.ctx.Done():
		return m.ctx.Err()
	}
}

// join adds a connection to its link, with the current rules.
func (m *Mesh) join(l *link, client, target socket, early []byte, probe *Probe) (*conn, error) {
	c := &conn{link: l, probe: probe, greeting: new(greeting), kill: make(chan struct{}), abandoned: make(chan struct{})}
	c.client = &end{conn: c, socket: client, early: early}
	c.target = &end{conn: c, socket: target}
	c.pipes = toxiproxy.NewToxicCollection(&toxiproxy.Proxy{Name: l.String()})
	c.ended.Add(2)

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return nil, net.ErrClosed
	}
	if l.refused() {
		return nil, errors.New("refused")
	}
	up, down := l.orders(c)
	if probe == nil {
		c.greeting.previous, l.latest = l.latest, c.greeting
		for i := range down.rules {
			if r := &down.rules[i]; l.cuts[r.id].Established {
				r.match = func([]byte) bool { return c.greeting.over.Load() && !c.greeting.handshake.Load() }
			}
		}
	}
	upCount, downCount, caught := &l.up, &l.down, func() {}
	if probe != nil {
		upCount, downCount, caught = new(counters), new(counters), probe.caught
	}
	var err error
	if c.up, err = c.addGate("upstream", upCount, caught, up, m.examinerOf(c, true)); err != nil {
		return nil, err
	}
	if c.down, err = c.addGate("downstream", downCount, caught, down, m.examinerOf(c, false)); err != nil {
		return nil, err
	}
	c.up.delayStops, c.down.delayStops = !c.within(nil), !c.within(nil)
	if probe == nil && m.tap != nil && l.Source != Outsider {
		if tap := m.tap(l.Link); tap != nil {
			c.up.split, c.down.split = m.splitterOf(c, tap, true), m.splitterOf(c, tap, false)
		}
	}
	if probe == nil && m.filter != nil {
		c.filters.add(m.filter(l.Link))
	}
	l.conns[c] = struct{}{}
	return c, nil
}

// addGate adds a gate to one of toxiproxy's pipelines.
func (c *conn) addGate(stream string, count *counters, caught func(), first orders, examine examiner) (*gate, error) {
	spec := fmt.Sprintf(`{"name":"gate %s","type":%q,"stream":%q}`, stream, gateType, stream)
	toxic, err := c.pipes.AddToxicJson(strings.NewReader(spec))
	if err != nil {
		return nil, fmt.Errorf("add a gate to toxiproxy: %w", err)
	}
	g := toxic.Toxic.(*gate)
	g.init(count, caught, first, c.kill)
	g.examine = examine
	return g, nil
}
