package proxy

import (
	"bytes"
	"sync/atomic"
	"time"

	"github.com/Shopify/toxiproxy/v2/stream"
	"github.com/Shopify/toxiproxy/v2/toxics"
)

// gateType is the gate's name among toxiproxy's toxics.
const gateType = "lockcheck_gate"

func init() { toxics.Register(gateType, new(gate)) }

// holdLimit limits the data held per direction of a connection. Beyond it,
// the proxy stops reading, and the sender's socket buffer fills up, as if
// the network swallowed its packets.
const holdLimit = 1 << 20

// gate is the only toxic in the pipeline of each direction of a connection, and stays there
// for its whole life. Adding and removing toxics there may lose bytes in transit. A
// gate passes bytes and the end of the stream at a pace, holds them, or drops them. It
// always keeps the order: data after something held is held too, and data after something
// dropped never arrives, as in TCP.
//
// Its fields belong to the goroutine that runs Pipe, unless stated otherwise.
type gate struct {
	control chan orders   // received until done is closed
	kill    chan struct{} // closed when the connection was aborted
	done    chan struct{} // closed when the stream has ended
	count   *counters     // counters of the link's direction
	examine examiner      // nil if nobody examines messages
	split   splitter      // nil if nobody taps the connection
	caught  func()        // called whenever data was held or dropped
	// delayStops makes delayed data count as stopped, see Scope.Probe.
	delayStops bool

	orders orders
	queue  []item
	queued int           // bytes in queue
	held   int           // how many items of queue are already counted as held or dropped
	ended  bool          // the end of the stream is in queue, or was dropped
	dead   bool          // the connection was aborted: nothing is sent any more
	due    time.Time     // when to send the head of the queue; zero if not decided yet
	resume chan struct{} // closed when the stop at the head of the queue is over; nil if none has begun
	shaper *shaper       // nil until data meets a pace that needs one

	aborted atomic.Bool  // the sender reset the connection; any goroutine may read it
	stopped atomic.Int64 // bytes held or dropped so far; the end of the stream counts as one; any goroutine may read it
	lost    atomic.Bool  // something was dropped: the stream has a gap; any goroutine may read it
}

// item is a piece of a stream.
type item struct {
	data  []byte // nil means the end of the stream
	at    time.Time
	delay time.Duration // in addition to the pace
	stop  func()        // must have returned before data is sent; may be nil
}

// size returns the number of bytes; the end of the stream counts as one.
func (i item) size() int64 { return max(1, int64(len(i.data))) }

// orders tell a gate what to do.
type orders struct {
	rules []rule
	pace  Pace
}

// rule is the effect of one fault on one direction of one connection.
type rule struct {
	id    int
	mode  Mode
	match func([]byte) bool // nil matches everything

	judged bool // match has seen the head of the queue
	hit    bool // match returned true: everything from there on is affected
}

// init prepares a gate that toxiproxy created, before the first Pipe.
func (g *gate) init(count *counters, caught func(), first orders, kill chan struct{}) {
	g.control = make(chan orders)
	g.kill = kill
	g.done = make(chan struct{})
	g.count = count
	g.caught = caught
	g.orders = first
}

// obey replaces the orders. When it returns, they are in effect.
func (g *gate) obey(o orders) {
	select {
	case g.control <- o:
	case <-g.done:
	}
}

// Pipe implements toxics.Toxic.
func (g *gate) Pipe(stub *toxics.ToxicStub) {
	defer close(g.done)
	defer stub.Close()
	defer g.stopShaper()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		g.beginStop()
		mode := g.mode()
		g.account(mode)
		if mode == Drop || g.dead {
			g.clear()
		}
		if g.dead && g.ended {
			return
		}

		var out chan<- *stream.StreamChunk
		var chunk *stream.StreamChunk
		var shaped <-chan *stream.StreamChunk
		var tick <-chan time.Time
		if mode == Pass && len(g.queue) > 0 && g.resume == nil {
			wait := g.wait()
			switch {
			case wait > 0:
				timer.Reset(wait)
				tick = timer.C
			case g.queue[0].data == nil:
				return
			default:
				if chunk, shaped = g.next(); chunk != nil {
					out = stub.Output
				}
			}
		}
		in := stub.Input
		if g.ended || g.queued >= g.room(mode) {
			in = nil
		}

		select {
		case o := <-g.control:
			g.replace(o)
		case <-g.kill:
			g.kill, g.dead = nil, true
		case <-tick:
		case <-g.resume:
			g.resume, g.queue[0].stop, g.queue[0].at = nil, nil, time.Now()
		case piece := <-shaped:
			g.shaper.piece = piece
		case out <- chunk:
			g.sent(len(chunk.Data))
		case c := <-in:
			i := item{at: time.Now()}
			if c == nil {
				g.ended = true
				if mode == Hold && g.aborted.Load() {
					g.forget()
				}
			} else {
				i.data = c.Data
				i.delay = g.judge(c.Data)
			}
			g.enqueue(i)
		}
	}
}

func (g *gate) enqueue(i item) {
	g.queued += len(i.data)
	if g.split == nil || i.data == nil || g.dead {
		g.queue = append(g.queue, i)
	} else {
		g.queue = append(g.queue, g.split(i)...)
	}
	if g.delayStops && g.wait() > 0 {
		g.stopped.Add(i.size())
		g.caught()
	}
}

// beginStop starts the stop at the head of the queue, if there is one that has not begun.
func (g *gate) beginStop() {
	if len(g.queue) == 0 || g.queue[0].stop == nil || g.resume != nil || g.dead {
		return
	}
	stop, resume := g.queue[0].stop, make(chan struct{})
	g.resume = resume
	go func() {
		defer close(resume)
		stop()
	}()
}

// mode returns the strictest mode that rules set for the head of the queue.
func (g *gate) mode() Mode {
	switch {
	case g.dead:
		return Pass
	case g.lost.Load():
		return Drop
	}
	strictest := Pass
	for i := range g.orders.rules {
		r := &g.orders.rules[i]
		if r.match != nil && !r.hit && !r.judged && len(g.queue) > 0 {
			r.judged = true
			r.hit = r.match(g.queue[0].data)
		}
		if r.match == nil || r.hit {
			strictest = max(strictest, r.mode)
		}
	}
	return strictest
}

// account counts the queue as held or dropped, each item only once.
func (g *gate) account(mode Mode) {
	if mode == Pass || len(g.queue) == 0 {
		return
	}
	var stopped int64
	for i, it := range g.queue {
		if i >= g.held {
			stopped += it.size()
			if mode == Hold {
				g.count.held.Add(int64(len(it.data)))
			}
		}
		if mode == Drop {
			g.count.dropped.Add(int64(len(it.data)))
			g.lost.Store(true)
		}
	}
	g.held = len(g.queue)
	if stopped > 0 {
		g.stopped.Add(stopped)
		g.caught()
	}
}

// clear empties the queue.
func (g *gate) clear() {
	g.queue, g.queued, g.held, g.due, g.resume = nil, 0, 0, time.Time{}, nil
	g.stopShaper()
}

// forget drops held data after the sender reset the connection: TCP would not
// send it again.
func (g *gate) forget() {
	g.count.dropped.Add(int64(g.queued))
	g.clear()
}

// wait returns how much longer the head of the queue must wait.
func (g *gate) wait() time.Duration {
	if g.orders.pace == (Pace{}) && g.queue[0].delay == 0 {
		return 0
	}
	if g.due.IsZero() {
		g.due = g.orders.pace.due(g.queue[0].at).Add(g.queue[0].delay)
	}
	return time.Until(g.due)
}

// judge returns how long to delay a message. A message that breaks the connection is
// never sent.
func (g *gate) judge(data []byte) time.Duration {
	if g.examine == nil || g.dead {
		return 0
	}
	t := g.examine(data)
	if t.Break {
		g.dead = true
	}
	return t.Delay
}

// next returns the next piece of the head of the queue, or else the channel that will deliver it.
func (g *gate) next() (*stream.StreamChunk, <-chan *stream.StreamChunk) {
	if !g.orders.pace.shapes() || len(g.queue[0].data) == 0 {
		return &stream.StreamChunk{Data: g.queue[0].data}, nil
	}
	if g.shaper == nil {
		g.shaper = newShaper(g.orders.pace)
	}
	if g.shaper.piece != nil {
		return g.shaper.piece, nil
	}
	g.shaper.feed(g.queue[0].data)
	return nil, g.shaper.out
}

func (g *gate) stopShaper() {
	if g.shaper != nil {
		g.shaper.stop()
		g.shaper = nil
	}
}

// sent removes n sent bytes from the head of the queue.
func (g *gate) sent(n int) {
	g.count.passed.Add(int64(n))
	g.queued -= n
	if g.shaper != nil && n > 0 {
		g.shaper.sent()
	}
	if g.queue[0].data = g.queue[0].data[n:]; len(g.queue[0].data) > 0 {
		return
	}
	g.due = time.Time{}
	g.queue = g.queue[1:]
	g.held = max(0, g.held-1)
	for i := range g.orders.rules {
		g.orders.rules[i].judged = false
	}
}

// replace installs new orders. A rule that was already in force remembers whether its match
// was found.
func (g *gate) replace(o orders) {
	for i := range o.rules {
		for _, old := range g.orders.rules {
			if old.id == o.rules[i].id {
				o.rules[i] = old
			}
		}
	}
	if o.pace != g.orders.pace {
		g.stopShaper()
	}
	g.orders = o
	g.due = time.Time{}
}

// room returns the queue size in bytes at which reading stops.
func (g *gate) room(mode Mode) int {
	if mode == Hold || g.resume != nil || g.orders.pace.Delay > 0 || len(g.queue) > 0 && g.queue[0].delay > 0 {
		return holdLimit
	}
	return 1
}

// A Matcher creates a function for each stream. The gate calls this function with each
// chunk, until it reports that the chunk contains what the fault looks for.
type Matcher func() func(chunk []byte) bool

// Containing matches streams from the first occurrence of pattern, ignoring
// case. If the pattern spans several chunks, the match starts at the last of them,
// because the others have already passed.
//
// It only sees the bytes on the wire. It cannot look into TLS or the compressed
// headers of HTTP/2, which etcd uses. A Redis script that runs by its hash
// (EVALSHA) can only be matched by that hash.
func Containing(pattern string) Matcher {
	want := bytes.ToLower([]byte(pattern))
	return func() func([]byte) bool {
		var tail []byte
		return func(chunk []byte) bool {
			seen := append(tail, bytes.ToLower(chunk)...)
			tail = bytes.Clone(seen[max(0, len(seen)-len(want)+1):])
			return bytes.Contains(seen, want)
		}
	}
}
