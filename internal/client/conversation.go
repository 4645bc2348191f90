package client

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/secret"
)

// maxLine is the longest line that a client may write.
const maxLine = 1 << 20

// Conversation is the harness's side of a client, which does one operation at a time. It
// records an invocation just before it sends the request. It records a completion or a loss
// notice when it reads the client's message. So a delay between harness and client can only
// shorten the recorded time for which the client claims the lock.
//
// Its methods are safe for concurrent use.
type Conversation struct {
	name    string
	space   string
	via     []string // see Options
	rec     *history.Recorder
	secrets secret.Set
	program program
	lines   chan []byte   // requests that could not be written at once
	queued  atomic.Int32  // requests in lines, not written yet
	gone    chan struct{} // closed when the program is gone and all events are recorded

	mu      sync.Mutex
	open    *Pending // the unanswered operation, if any
	last    int64    // ID of the last request
	sent    [2]int64 // when the last two requests were sent, by ID modulo 2
	heard   int64    // when the last message arrived
	notices int      // loss notices that may still come: one per acquire
	err     error    // why the client can no longer be used
	closed  bool     // Close was called
}

// program is a running client: reading from it reads its answers, and writing to it
// writes requests.
type program interface {
	io.ReadWriter
	// writeNow writes as much as is possible without waiting, and returns the number of
	// written bytes. If the program has ended, it returns the length of the data.
	writeNow([]byte) int
	// kill ends the program, even if it is frozen.
	kill()
}

// converse begins a conversation with a program. The caller must call end when the
// program has ended and read is closed.
func converse(o Options, p program) (c *Conversation, read <-chan struct{}) {
	c = &Conversation{
		name:    o.Name,
		space:   o.Space,
		via:     o.Via,
		rec:     o.Recorder,
		secrets: o.Secrets,
		program: p,
		lines:   make(chan []byte, 2), // one operation and close
		gone:    make(chan struct{}),
	}
	all := make(chan struct{})
	go c.writeQueued()
	go func() {
		defer close(all)
		c.readOutput()
	}()
	return c, all
}

// end completes the open operation of a program that has ended.
func (c *Conversation) end(why string) {
	ended := fmt.Errorf("client %s %w (%s)", c.name, ErrEnded, why)
	c.mu.Lock()
	if !c.closed {
		on, _ := json.Marshal(map[string]string{"on": c.name}) // strings can always be encoded
		e := history.Event{Process: history.Harness, Type: history.Info, F: history.Close, Value: on, Until: c.heard}
		if c.err == nil { // otherwise the harness killed it for breaking the protocol
			e.Error = ended.Error()
		}
		c.rec.Record(e)
	}
	switch {
	case c.closed || c.err != nil:
		if c.open != nil {
			err := fmt.Errorf("client %s: no answer before the run ended", c.name)
			c.complete(c.open, Response{Type: history.Info, Error: "no answer before the run ended"}, err)
		}
	default:
		c.err = ended
		if c.open != nil {
			c.complete(c.open, Response{Type: history.Info, Error: c.err.Error()}, c.err)
		}
	}
	c.mu.Unlock()
	close(c.gone)
}

// Pending is an invoked operation.
type Pending struct {
	request Request
	invoked history.Event
	done    chan struct{} // closed when event, response and err are set

	response Response
	event    history.Event
	err      error
}

// Hello is a client's description of itself, sent when it is opened.
type Hello struct {
	Protocol     int
	Name         string
	Version      string
	Capabilities []string
	Permits      int // of a semaphore; 0 for other locks
}

// Can reports whether the client declared the capability.
func (h Hello) Can(capability string) bool { return slices.Contains(h.Capabilities, capability) }

// OpenOptions say what a client connects to.
type OpenOptions struct {
	Servers     []backends.Endpoint
	TTL         time.Duration // lease to request
	ResourceDSN string        // database of the resource, if it is in Postgres
}

// ErrUnanswered means that a context ended before the client answered.
// The operation stays open: its completion is recorded if it comes later.
var ErrUnanswered = errors.New("no answer yet")

// ErrEnded means that a client's program ended before it was closed. The history has the error
// too, in a close event.
var ErrEnded = errors.New("ended by itself")

// Name returns the client's name in the history.
func (c *Conversation) Name() string { return c.name }

// Exited returns a channel that is closed when the client and everything that it started
// have ended, and all its output is recorded.
func (c *Conversation) Exited() <-chan struct{} { return c.gone }

// Err returns why the client can no longer be used: it exited by itself, or
// broke the protocol. It is nil while the client works, and after Close ended
// it.
func (c *Conversation) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// Open connects the client to the servers. The history does not record it.
func (c *Conversation) Open(ctx context.Context, o OpenOptions) (Hello, error) {
	n, err := c.send(ctx, Request{
		F:           "open",
		Protocol:    Version,
		Process:     c.name,
		Servers:     o.Servers,
		TTL:         o.TTL.Milliseconds(),
		ResourceDSN: o.ResourceDSN,
		Via:         c.via,
	})
	if err != nil {
		return Hello{}, fmt.Errorf("open client %s: %w", c.name, err)
	}
	if _, err := n.Wait(ctx); err != nil {
		return Hello{}, fmt.Errorf("open client %s: %w", c.name, err)
	}
	r := n.response
	if r.Type != history.OK {
		return Hello{}, fmt.Errorf("open client %s: %s", c.name, cmp.Or(r.Error, "it answered "+string(r.Type)))
	}
	if r.Protocol != Version {
		return Hello{}, fmt.Errorf("open client %s: it speaks protocol %d, wanted %d (see docs/client-protocol.md)", c.name, r.Protocol, Version)
	}
	return Hello{Protocol: r.Protocol, Name: c.secrets.Hide(r.Name), Version: c.secrets.Hide(r.Version), Capabilities: r.Capabilities}, nil
}

// Invoke records the invocation of an operation and sends it. The request is
// queued if the client does not read, for example because it is frozen.
// While another operation is open, Invoke fails and records nothing.
func (c *Conversation) Invoke(ctx context.Context, r Request) (*Pending, error) {
	if !isOperation(r.F) {
		return nil, fmt.Errorf("client %s: %q is not an operation", c.name, r.F)
	}
	n, err := c.send(ctx, r)
	if err != nil {
		return nil, fmt.Errorf("client %s: %s: %w", c.name, r.F, err)
	}
	return n, nil
}

// Do invokes an operation and waits for its completion.
func (c *Conversation) Do(ctx context.Context, r Request) (history.Event, error) {
	n, err := c.Invoke(ctx, r)
	if err != nil {
		return history.Event{}, err
	}
	return n.Wait(ctx)
}

func (c *Conversation) send(ctx context.Context, r Request) (*Pending, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
		return nil, errors.New("it is closed")
	case c.err != nil:
		return nil, c.err
	case c.open != nil:
		return nil, fmt.Errorf("its %s (event %d) is not answered yet", c.open.request.F, c.open.invoked.Index)
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	c.last++
	r.ID = c.last
	n := &Pending{request: r, done: make(chan struct{})}
	if isOperation(r.F) {
		n.invoked = c.rec.Record(invocationEvent(c.name, r))
		r.Op = n.invoked.Index
		if r.URL != "" {
			r.URL = fmt.Sprintf("%s&op=%d", r.URL, r.Op)
		}
	}
	c.open = n
	c.sent[r.ID%2] = c.rec.Now()
	if r.F == history.Acquire {
		c.notices++
	}
	if r.Key != "" {
		r.Key = c.space + r.Key
	}
	c.enqueue(r)
	return n, nil
}

// enqueue writes a request into the pipe, so that usually no other goroutine has to run
// first. If the pipe is full, for example because the client has been frozen for long,
// enqueue passes the request to writeQueued. So callers never wait. The queue has room,
// because at most one operation is open. Only a client that answers requests without
// reading them can fill it. Its further requests are dropped and stay unanswered. Callers
// hold mu.
func (c *Conversation) enqueue(r Request) {
	l := encodeLine(r)
	if c.queued.Load() == 0 {
		l = l[c.program.writeNow(l):]
	}
	if len(l) == 0 {
		return
	}
	c.queued.Add(1)
	select {
	case c.lines <- l:
	default:
		c.queued.Add(-1)
	}
}

// isOperation reports whether requests of this kind are part of the history.
func isOperation(f string) bool { return f != "open" && f != "close" }

func encodeLine(r Request) []byte {
	b, err := json.Marshal(r)
	if err != nil {
		panic(err) // marshalling a Request cannot fail
	}
	return append(b, '\n')
}

func jsonString(s string) json.RawMessage {
	b, _ := json.Marshal(s) // marshalling a string cannot fail
	return b
}

// writeQueued writes the queued requests to the client, however slowly it reads.
func (c *Conversation) writeQueued() {
	for {
		select {
		case l := <-c.lines:
			if _, err := c.program.Write(l); err != nil {
				// The client has closed its input or ended. Its output tells more about the
				// reason, and readOutput notices its end.
				return
			}
			c.queued.Add(-1)
		case <-c.gone:
			return
		}
	}
}

// readOutput records the output of the client until it ends.
func (c *Conversation) readOutput() {
	s := bufio.NewScanner(c.program)
	s.Buffer(make([]byte, 0, 4096), maxLine)
	for n := 1; s.Scan(); n++ {
		if err := c.handleLine(s.Bytes()); err != nil {
			c.fail(fmt.Errorf("line %d of client %s's output is wrong: %w: %s", n, c.name, err, excerpt([]byte(c.secrets.Hide(s.Text())))))
			return
		}
	}
	if errors.Is(s.Err(), bufio.ErrTooLong) {
		c.fail(fmt.Errorf("client %s wrote a line of more than %d bytes", c.name, maxLine))
	}
}

// excerpt quotes the beginning of a line.
func excerpt(l []byte) string {
	const most = 120
	if len(l) > most {
		return fmt.Sprintf("%q and %d bytes more", l[:most], len(l)-most)
	}
	return fmt.Sprintf("%q", l)
}

// handleLine records one line of the client's output.
func (c *Conversation) handleLine(l []byte) error {
	var r Response
	if err := json.Unmarshal(l, &r); err != nil {
		var syntax *json.SyntaxError
		if errors.As(err, &syntax) {
			return errors.New("it is not JSON (only answers may go to standard output; write logs to standard error)")
		}
		return fmt.Errorf("it is not an answer: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heard = c.rec.Now()
	if r.F == history.Lost && r.ID == 0 {
		if c.notices == 0 {
			return errors.New("it is a loss notice, but the client has already sent one for each acquire")
		}
		c.notices--
		c.rec.Record(history.Event{Process: c.name, Type: history.Info, F: history.Lost, Key: strings.TrimPrefix(r.Key, c.space), Error: r.Error, Until: c.known(r)})
		return nil
	}
	switch r.Type {
	case history.OK, history.Fail, history.Info:
	default:
		return fmt.Errorf(`it has type %q, wanted "ok", "fail" or "info"`, r.Type)
	}
	if c.open == nil || c.open.request.ID != r.ID {
		if r.ID == c.last && c.closed {
			return nil // the answer to close
		}
		return fmt.Errorf("it answers request %d, which is not open", r.ID)
	}
	n := c.open
	if n.request.F == history.Check && r.Type == history.OK {
		var holds bool
		if json.Unmarshal(r.Value, &holds) != nil {
			return errors.New("the answer to a check has no value true or false")
		}
	}
	if r.TTL < 0 || r.Valid < 0 {
		return errors.New("lease_ms and valid_ms must not be negative")
	}
	c.complete(n, r, nil)
	return nil
}

// complete completes the open request. Callers hold mu.
func (c *Conversation) complete(n *Pending, r Response, err error) {
	n.response, n.err = r, err
	if isOperation(n.request.F) {
		e := completionEvent(n.invoked, r, n.request.Wait, c.rec.Now())
		if e.Until == 0 && e.F != history.Acquire && (r.Type == history.Fail || e.F == history.Check) {
			e.Until = c.known(r) // the answer may say that the lock is lost
		}
		n.event = c.rec.Record(e)
	}
	c.open = nil
	close(n.done)
}

// known returns the earliest time at which a client behind an agent can have sent a message, or
// 0 if there is no agent. A delay between agent and harness can so hide an overlap of two holders,
// but never invent one. Callers hold mu.
func (c *Conversation) known(r Response) int64 {
	if r.Elapsed == 0 || r.After < c.last-1 || r.After > c.last {
		return 0
	}
	return min(c.sent[r.After%2]+r.Elapsed, c.rec.Now())
}

// fail kills the client; the outcome of its open operation is unknown.
func (c *Conversation) fail(err error) {
	c.mu.Lock()
	if c.err == nil && !c.closed {
		c.err = err
	}
	if c.open != nil {
		c.complete(c.open, Response{Type: history.Info, Error: err.Error()}, err)
	}
	c.mu.Unlock()
	c.program.kill()
}

// Close asks the client to end. If the client still runs when ctx ends, Close kills it and
// everything that it started, even if they are frozen. An unanswered operation is recorded
// as info. Close returns the client's earlier failure, if any, as Err does. Close may be
// called repeatedly.
func (c *Conversation) Close(ctx context.Context) error {
	c.mu.Lock()
	if !c.closed && c.err == nil {
		c.last++
		c.enqueue(Request{ID: c.last, F: "close"})
	}
	c.closed = true
	c.mu.Unlock()
	select {
	case <-c.gone:
	case <-ctx.Done():
		c.program.kill()
		<-c.gone
	}
	return c.Err()
}

// Wait waits for the completion of the operation and returns its event. If ctx ends first,
// the error wraps ErrUnanswered. Any other error says why the client never answered; the
// event then has the type info.
func (n *Pending) Wait(ctx context.Context) (history.Event, error) {
	select {
	case <-n.done:
		return n.event, n.err
	default:
	}
	select {
	case <-n.done:
		return n.event, n.err
	case <-ctx.Done():
		return history.Event{}, fmt.Errorf("%w to %s (event %d): %w", ErrUnanswered, n.request.F, n.invoked.Index, context.Cause(ctx))
	}
}

// Done returns a channel that is closed when the operation is completed.
func (n *Pending) Done() <-chan struct{} { return n.done }

// Converse begins a conversation with a client at the other end of conn. Writing to conn
// must not wait until the client reads. A client that closes the connection has ended.
// Converse uses only Name, Space and Recorder of the options.
func Converse(o Options, conn net.Conn) *Conversation {
	c, read := converse(o, connection{conn})
	go func() {
		<-read
		conn.Close()
		c.end("it closed its connection")
	}()
	return c
}

// connection is a program that is reached over a connection.
type connection struct{ net.Conn }

// writeNow implements program.
func (c connection) writeNow(b []byte) int {
	_, _ = c.Write(b) // read notices that the program ended
	return len(b)
}

// kill implements program.
func (c connection) kill() { c.Close() }

// invocationEvent returns the event with which an operation begins.
func invocationEvent(process string, r Request) history.Event {
	e := history.Event{Process: process, Type: history.Invoke, F: r.F, Key: r.Key}
	if r.F == history.Write {
		e.Value = jsonString(r.Value)
	}
	return e
}

// completionEvent returns the event that ends the operation. answeredAt is the time at
// which the answer was read. wait is how long an acquire could wait for the lock, in
// milliseconds.
func completionEvent(invoked history.Event, r Response, wait, answeredAt int64) history.Event {
	e := history.Event{Process: invoked.Process, Type: r.Type, F: invoked.F, Key: invoked.Key, Error: r.Error}
	if e.F == history.Acquire && r.Type == history.Fail && wait > 0 {
		e.Until = min(answeredAt, invoked.Time+wait*int64(time.Millisecond))
	}
	switch e.F {
	case history.Acquire, history.Renew:
		if r.Type == history.OK {
			e.Token = r.Token
			e.TTL = r.TTL * int64(time.Millisecond)
			if e.F == history.Acquire && e.TTL > 0 {
				// The client counts the lease from the moment at which it read the request,
				// and may have waited since. The history counts the lease from the grant,
				// which may have come at any time up to now.
				e.TTL = max(1, e.TTL-(answeredAt-invoked.Time))
			}
			if r.Valid > 0 {
				// Count from the invocation, which came before the client read the request.
				// So Until is never later than the client's own deadline.
				e.Until = invoked.Time + r.Valid*int64(time.Millisecond)
			}
		}
	case history.Write:
		e.Value, e.Token = invoked.Value, r.Token
	case history.Read, history.Check:
		if r.Type == history.OK {
			e.Value = r.Value
		}
	}
	return e
}
