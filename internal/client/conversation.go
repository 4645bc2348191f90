package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/lockcheck/lockcheck/history"
)

// Conversation is the harness's side of one actor of a client. An actor does one operation at a
// time. The conversation records an invocation just before it sends the request. It records a
// completion or a loss notice when it reads the client's message. So a delay between harness and
// client can only shorten the recorded time for which the actor claims the lock.
//
// Its methods are safe for concurrent use.
type Conversation struct {
	*session
	name string

	// guarded by session.mu
	open    *Pending // the unanswered request, if any
	notices int      // loss notices that may still come: one per acquire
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

// ErrUnanswered means that a context ended before the client answered.
// The operation stays open: its completion is recorded if it comes later.
var ErrUnanswered = errors.New("no response yet")

// ErrEnded means that a client's program ended before it was closed. The history has the error
// too, in a close event.
var ErrEnded = errors.New("ended by itself")

// Name returns the actor's name in the history. The first actor has the name of its process.
func (c *Conversation) Name() string { return c.name }

// Actor returns the actor of c's process that has this name, and adds it if there is none. Unless
// the client was opened and declared CanActors, the operations of a further actor fail. A client
// may keep a thread for each name until it ends, so use the same few names again.
func (c *Conversation) Actor(name string) *Conversation {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.actor(name)
	if a == nil {
		a = &Conversation{session: c.session, name: name}
		c.actors = append(c.actors, a)
	}
	return a
}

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

// Invoke records the invocation of an operation and sends it. The request is
// queued if the client does not read, for example because it is frozen.
// While another operation of the actor is open, Invoke fails and records nothing.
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

// Rehearse is Do for an operation that the history does not get, so that no rule judges it. It is for finding out
// what a client can do. No recorded operation may use the same key.
func (c *Conversation) Rehearse(ctx context.Context, r Request) (Response, error) {
	r.rehearsed = true
	n, err := c.Invoke(ctx, r)
	if err == nil {
		_, err = n.Wait(ctx)
	}
	if err != nil {
		return Response{}, err
	}
	return n.response, nil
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
	case c.name != c.process && !c.hello.Can(CanActors):
		return nil, fmt.Errorf("its process %s has not declared the capability %q", c.process, CanActors)
	case r.Mode != "" && !c.hello.Can(CanShare):
		return nil, fmt.Errorf("it has not declared the capability %q", CanShare)
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	n := &Pending{done: make(chan struct{})}
	if r.isRecorded() {
		n.invoked = c.rec.Record(invocationEvent(c.name, r, c.hello, c.rec.Now()))
		r.Op = n.invoked.Index
		if r.URL != "" {
			r.URL = fmt.Sprintf("%s&op=%d", r.URL, r.Op)
		}
	}
	if r.F == history.Acquire {
		c.notices++
	}
	if r.Key != "" {
		r.Key = c.space + r.Key
	}
	r.Actor = ""
	if c.hello.Can(CanActors) {
		r.Actor = c.name
	}
	r.ID = c.request(r)
	n.request, c.open = r, n
	return n, nil
}

// complete completes the open request, if there is one. Callers hold mu.
func (c *Conversation) complete(r Response, err error) {
	n := c.open
	if n == nil {
		return
	}
	n.response, n.err = r, err
	if n.request.isRecorded() {
		e := completionEvent(n.invoked, r, n.request.Wait, c.rec.Now())
		if r.Type == history.Info {
			e.Thrown = c.thrown(r)
		}
		if e.Until == 0 && e.F != history.Acquire && (r.Type == history.Fail || e.F == history.Check) {
			e.Until = c.known(r) // the answer may say that the lock is lost
		}
		if e.F == history.Acquire {
			// The client counts the lease from the moment at which it read the request,
			// and may have waited since. The history counts the lease from the grant,
			// which may have come at any time up to now.
			n.event = c.rec.RecordGrant(e, n.invoked.Time)
		} else {
			n.event = c.rec.Record(e)
		}
		if r.Swallowed {
			c.noteSwallowed(e)
		}
	}
	c.open = nil
	close(n.done)
}

// Close asks the client to end, with all its actors. If the client still runs when ctx ends, Close
// kills it and everything that it started, even if they are frozen. An unanswered operation is
// recorded as info. Close returns the client's earlier failure, if any, as Err does. Close may be
// called repeatedly, and on each actor.
func (c *Conversation) Close(ctx context.Context) error {
	c.mu.Lock()
	if !c.closed && c.err == nil {
		c.closing = c.request(Request{F: "close", Cancelled: c.cancelsClose})
	}
	c.closed = true
	c.mu.Unlock()
	select {
	case <-c.gone:
	case <-ctx.Done():
		c.kill()
		<-c.gone
	}
	return c.Err()
}

// ClosedCleanly reports whether the client answered close with ok before the harness killed it.
// Only then has a client with CanShutDown promised that it holds no lock.
func (c *Conversation) ClosedCleanly() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clean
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
