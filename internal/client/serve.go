package client

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// operationTimeout is how long an operation may take. An acquire may take longer by the
// time that it should wait for the lock. After the timeout, the outcome is unknown.
const operationTimeout = 5 * time.Second

// Dialer opens connections to the servers.
type Dialer = backends.Dialer

// Wrapper is a client that has the methods of all abilities, on behalf of a lock that may lack some.
type Wrapper interface {
	// Has reports whether the lock has the methods behind a capability.
	Has(capability string) bool
}

// Serve is the client's side of the protocol, for a client of the backend b. It reads
// requests from in, and writes the answers to out. It returns nil after a close request, or
// at the end of the input. Otherwise, it returns the error that prevented reading or
// writing. The client connects to its servers and to the resource with dial; nil means the
// machine's network. Each actor of a [backends.MultiActor] has a goroutine of its own.
func Serve(ctx context.Context, in io.Reader, out io.Writer, b backends.Backend, dial Dialer) error {
	ctx, cancel := context.WithCancel(ctx)
	s := &server{
		backend: b,
		out:     make(chan *json.Encoder, 1),
		broken:  make(chan error, 1),
		actors:  map[string]*actor{},
		dial:    dial,
		web: &http.Client{
			Transport:     &http.Transport{DialContext: dial}, // no proxy: the resource is local
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	s.out <- json.NewEncoder(out)
	defer cancel()
	defer s.close()

	// The end of the input means that the harness has ended. Notice that even during an
	// operation.
	requests := make(chan incoming)
	ended := make(chan error, 1)
	go func() {
		defer cancel()
		ended <- s.readRequests(ctx, in, requests)
	}()
	for {
		select {
		case err := <-ended:
			return err
		case err := <-s.broken:
			cancel()
			return err
		case r := <-requests:
			s.dispatch(r)
			if r.F == "close" && len(s.broken) == 0 {
				return nil
			}
		}
	}
}

func (s *server) readRequests(ctx context.Context, in io.Reader, requests chan<- incoming) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(make([]byte, 0, 4096), MaxLine)
	for n := 1; lines.Scan(); n++ {
		var r Request
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			return fmt.Errorf("line %d is not a request: %w", n, err)
		}
		if r.F == Cancel {
			s.callers.cancel(r.ID)
			continue
		}
		select {
		case requests <- s.callers.add(ctx, r):
		case <-ctx.Done():
			return nil
		}
	}
	return lines.Err()
}

// server is a client that passes requests on to its actors.
type server struct {
	backend backends.Backend
	dial    Dialer
	web     *http.Client
	callers callers

	// set by open
	opened backends.Client
	config backends.Config
	hello  Hello

	actors  map[string]*actor // by name; only the goroutine of Serve uses it
	working sync.WaitGroup    // the actors' goroutines

	// out contains the encoder while nobody uses it. It works like a mutex, because loss notices
	// may be sent at any time. A real mutex would stop virtual time while a frozen client writes.
	out    chan *json.Encoder
	broken chan error // gets the first error of writing
}

// dispatch answers a request, or leaves that to the goroutine of its actor.
func (s *server) dispatch(r incoming) {
	switch {
	case r.F == "open":
		s.answer(r, s.open)
	case r.F == "close":
		s.stopActors()
		s.answer(r, s.shutDown)
	case s.opened == nil:
		s.send(Response{ID: r.ID, Type: history.Fail, Error: "not opened yet"})
	case r.F == Measure:
		s.send(Response{ID: r.ID, Type: history.OK, Value: record.Encode(ownFootprint())})
	case s.hello.Can(CanActors):
		s.actor(cmp.Or(r.Actor, s.config.Process)).inbox <- r
	default:
		s.answer(r, s.actor("").perform)
	}
}

// actor returns the actor with this name, and starts it at first use.
func (s *server) actor(name string) *actor {
	if a := s.actors[name]; a != nil {
		return a
	}
	a := &actor{server: s, name: name, client: s.opened, held: map[string]*hold{}, inbox: make(chan incoming, 1)}
	s.actors[name] = a
	if s.hello.Can(CanActors) {
		s.working.Go(func() {
			a.client = s.opened.(backends.MultiActor).Actor(name)
			for r := range a.inbox {
				s.answer(r, a.perform)
			}
		})
	}
	return a
}

// stopActors waits for the open operations. No loss notice is sent after it returns.
func (s *server) stopActors() {
	for _, a := range s.actors {
		close(a.inbox)
	}
	s.working.Wait()
	for _, a := range s.actors {
		for key := range a.held {
			a.forgetGrant(key)
		}
	}
	clear(s.actors)
}

func (s *server) send(r Response) {
	s.callers.cancel(r.ID)
	out := <-s.out
	defer func() { s.out <- out }()
	if err := out.Encode(r); err != nil {
		select {
		case s.broken <- fmt.Errorf("response: %w", err):
		default:
		}
	}
}

func (s *server) close() {
	s.stopActors()
	if s.opened != nil {
		s.opened.Close() // the client is about to exit, so it ignores the error
	}
	s.web.CloseIdleConnections()
}

// answer executes a request and sends the answer. execute also gets the time at which it began.
func (s *server) answer(r incoming, execute func(context.Context, Request, time.Time) (Response, error)) {
	read := time.Now()
	timeout := max(operationTimeout, time.Duration(r.Timeout)*time.Millisecond)
	ctx, cancel := context.WithTimeout(r.caller, time.Duration(r.Wait)*time.Millisecond+timeout)
	answer, err := execute(ctx, r.Request, read)
	cancel()
	answer.ID = r.ID
	switch {
	case err == nil:
		answer.Type = history.OK
	case backends.IsFailed(err):
		answer.Type, answer.Error = history.Fail, err.Error()
		if backends.NotDialed(err) {
			answer.Sent = new(false)
		}
	default:
		answer.Type, answer.Error = history.Info, err.Error()
		if !endsWait(err, read, r.Wait) {
			answer.Thrown = record.Encode(exceptionOf(err))
		}
	}
	s.send(answer)
}

func (s *server) open(ctx context.Context, r Request, _ time.Time) (Response, error) {
	if s.opened != nil {
		return Response{}, backends.Failed(errors.New("already opened"))
	}
	if r.Protocol != Version {
		return Response{}, backends.Failed(fmt.Errorf("the harness speaks protocol %d, this client %d", r.Protocol, Version))
	}
	s.config = backends.Config{
		Process:     r.Process,
		Servers:     r.Servers,
		TTL:         time.Duration(r.TTL) * time.Millisecond,
		ResourceDSN: r.ResourceDSN,
		Dial:        s.dial,
	}
	c, err := s.backend.Open(ctx, s.config)
	if err != nil {
		return Response{}, err
	}
	s.opened, s.hello = c, describe(s.backend, c)
	return Response{Protocol: Version, Name: s.backend.Name, Version: fmt.Sprint(Version), Capabilities: s.hello.Capabilities, Permits: s.hello.Permits, Measures: true}, nil
}

func (s *server) shutDown(ctx context.Context, _ Request, _ time.Time) (Response, error) {
	if !s.hello.Can(CanShutDown) {
		return Response{}, nil
	}
	return Response{}, s.opened.(backends.AllReleaser).ReleaseAll(ctx)
}

// describe returns the capabilities and permits of a client of the backend b.
func describe(b backends.Backend, c backends.Client) Hello {
	h := Hello{Capabilities: []string{CanWait}}
	declare := func(capability string, has bool) {
		if has {
			h.Capabilities = append(h.Capabilities, capability)
		}
	}
	byMethod := func(capability string, implemented bool) {
		w, wraps := c.(Wrapper)
		declare(capability, implemented && (!wraps || w.Has(capability)))
	}
	declare(CanToken, b.Has(backends.Token))
	declare(CanLease, b.Has(backends.Lease))
	byMethod(CanRenew, implements[backends.Renewer](c))
	byMethod(CanCheck, implements[backends.Checker](c))
	byMethod(CanNotify, implements[backends.Notifier](c))
	declare(CanDeadline, b.Has(backends.Deadline))
	declare(CanReentrant, b.Has(backends.Reentrant))
	declare(CanKeep, b.Has(backends.KeepAlive))
	declare(CanExit, b.Has(backends.Exits))
	byMethod(CanActors, implements[backends.MultiActor](c))
	byMethod(CanShare, implements[backends.SharedLocker](c))
	byMethod(CanCount, implements[backends.Semaphore](c))
	byMethod(CanShutDown, implements[backends.AllReleaser](c))
	declare(CanSurvive, b.Has(backends.Durable))
	declare(CanCancel, b.Cancellable)
	declare(CanConfirm, b.ConfirmsRelease)
	if h.Can(CanCount) {
		h.Permits = c.(backends.Semaphore).Permits()
	}
	return h
}

func implements[T any](v any) bool {
	_, ok := v.(T)
	return ok
}
