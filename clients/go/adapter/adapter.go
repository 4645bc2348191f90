// Package adapter speaks lockcheck's client protocol for lock libraries in Go. An
// adapter only has to open, acquire and release the lock. The package needs nothing but
// the standard library, so that you can copy its one file.
// See https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.
package adapter

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"runtime/coverage"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"
)

// Adapter describes the library to test.
type Adapter struct {
	Name         string   // of the library
	Module       string   // its import path, for the version; "" means none
	Capabilities []string // in addition to those that follow from the methods of its Lock
	Open         func(context.Context, Config) (Lock, error)
	Permits      int // more than 0 makes the lock a semaphore with that many permits

	ProductionTTL time.Duration // lease that the lock has in production; 0 states none
}

// Config says what a client connects to.
type Config struct {
	Process string        // name of the client
	URLs    []string      // of the servers
	TTL     time.Duration // lease to request
}

// Lock is one client of a lock, used by one goroutine. It may also be a Renewer,
// Checker, SharedLocker or MultiActor. If it is an io.Closer, it is closed before close is
// answered. Name the capability "shutdown" if that releases its locks.
//
// An error that wraps ErrBusy or ErrNotHeld means that the operation certainly had no
// effect. After any other error, the outcome is unknown.
//
// With the capability "cancel", the context may be cancelled before or during a call.
// Pass it on to the library in both cases.
type Lock interface {
	// Acquire waits for the lock for up to wait. If wait is 0, it tries once.
	// With the capability "block", wait may be Forever.
	Acquire(ctx context.Context, key string, wait time.Duration) (Grant, error)
	Release(ctx context.Context, key string) error
}

// Renewer is a Lock that extends its lease on request.
type Renewer interface {
	Renew(ctx context.Context, key string) (Grant, error)
}

// Checker is a Lock that knows whether it believes that it holds the lock, without
// asking a server.
type Checker interface {
	Check(key string) bool
}

// SharedLocker is a Lock that is a read-write lock. Its Acquire takes the lock as the writer.
type SharedLocker interface {
	AcquireShared(ctx context.Context, key string, wait time.Duration) (Grant, error)
}

// MultiActor is a Lock that several actors use at the same time, as goroutines share a library's
// client. All operations then go to the actors' Locks.
type MultiActor interface {
	// Actor returns the Lock of one actor, which has the same methods and keeps its own
	// grants. It is called once for each name, on the goroutine of that actor.
	Actor(name string) Lock
}

// Grant is the result of an acquire or a renewal. Fields that a library does not support
// stay zero.
type Grant struct {
	Token int64           // fencing token
	Lease time.Duration   // promised by the service, counted from the call
	Until time.Time       // when the client stops acting as the holder, and no longer writes
	Lost  <-chan struct{} // closed when the library learns that it lost the lock
}

// Forever is the wait of an acquire without a limit. Its context has no deadline.
const Forever time.Duration = math.MaxInt64

// Handles keeps the library's objects of one actor, by key. It also keeps the few that were
// released last, so that they can be used again, or be released twice. The zero value is empty.
type Handles[T any] struct {
	held     map[string]T
	released []handle[T] // the newest is last
}

type handle[T any] struct {
	key    string
	object T
}

// keptHandles is small, because more would look like a leak of the library.
const keptHandles = 4

// Put keeps the object of a grant.
func (h *Handles[T]) Put(key string, object T) {
	if h.held == nil {
		h.held = map[string]T{}
	}
	h.held[key] = object
}

// Held returns the object of an unreleased grant.
func (h *Handles[T]) Held(key string) (T, bool) {
	object, ok := h.held[key]
	return object, ok
}

// Latest returns the object of the latest grant, even if that was released.
func (h *Handles[T]) Latest(key string) (T, bool) {
	object, ok := h.held[key]
	for i := len(h.released) - 1; i >= 0 && !ok; i-- {
		if h.released[i].key == key {
			return h.released[i].object, true
		}
	}
	return object, ok
}

// Release returns what Latest does. From then on, the object is not held.
func (h *Handles[T]) Release(key string) (T, bool) {
	if object, ok := h.held[key]; ok {
		delete(h.held, key)
		surplus := max(0, len(h.released)+1-keptHandles)
		h.released = append(slices.Delete(h.released, 0, surplus), handle[T]{key, object})
	}
	return h.Latest(key)
}

var (
	ErrBusy    = errors.New("lock is held by another")
	ErrNotHeld = errors.New("lock is not held")
)

// operationTimeout limits each operation. An acquire may take this long in addition to
// its wait.
const operationTimeout = 5 * time.Second

// saveCounters writes the counters of a program that was built with -cover, once a second. Go writes them only
// when a program exits, and lockcheck kills many.
func saveCounters(dir string) {
	for dir != "" {
		time.Sleep(time.Second)
		older, _ := filepath.Glob(filepath.Join(dir, fmt.Sprintf("covcounters.*.%d.*", os.Getpid())))
		if coverage.WriteCountersDir(dir) != nil {
			return
		}
		for _, file := range older {
			os.Remove(file)
		}
	}
}

// Main serves requests on standard input until it is asked to close or the
// harness is gone.
func Main(a Adapter) {
	go saveCounters(os.Getenv("GOCOVERDIR"))
	s := &server{adapter: a, out: json.NewEncoder(os.Stdout)}
	actors := map[string]chan request{} // the first has no name, unless the lock is a MultiActor
	var working sync.WaitGroup
	closing := false
	for in := bufio.NewReader(os.Stdin); ; {
		line, err := in.ReadBytes('\n')
		var q request
		if err != nil || json.Unmarshal(line, &q) != nil {
			if closing && !s.mayWaitForEver() {
				select {} // close exits when it has answered
			}
			os.Exit(0) // the harness is gone, so no operation matters any more
		}
		if q.F == "cancel" {
			s.cancel(q.ID)
			continue
		}
		if closing {
			continue
		}
		s.admit(&q)
		if q.F == "close" {
			closing = true
			for _, requests := range actors {
				close(requests)
			}
			go func() { // the open requests may still be cancelled
				working.Wait()
				s.answer(q, s.close)
				os.Exit(0)
			}()
			continue
		}
		requests := actors[q.Actor]
		if requests == nil {
			requests = make(chan request, 1)
			actors[q.Actor] = requests
			working.Add(1)
			go func() {
				defer working.Done()
				s.act(q.Actor, requests)
			}()
		}
		requests <- q
	}
}

// request is a request of the harness.
type request struct {
	ID      int64  `json:"id"`
	F       string `json:"f"`
	Process string `json:"process"`
	Servers []struct {
		URL string `json:"url"`
	} `json:"servers"`
	TTL   int64  `json:"ttl_ms"`
	Key   string `json:"key"`
	Actor string `json:"actor"`
	Mode  string `json:"mode"`
	Wait  int64  `json:"wait_ms"`
	URL   string `json:"url"`

	Timeout int64 `json:"timeout_ms"` // may extend operationTimeout

	Block     bool `json:"block"`
	Cancelled bool `json:"cancelled"`

	ctx    context.Context // of the caller
	cancel context.CancelFunc
}

// wait returns how long an acquire may wait.
func (q request) wait() time.Duration {
	if q.Block {
		return Forever
	}
	return time.Duration(q.Wait) * time.Millisecond
}

type answer = map[string]any

type server struct {
	adapter Adapter
	opened  Lock

	unanswered sync.Map // requests, by id

	mu  sync.Mutex // guards out, since loss notices come at any time
	out *json.Encoder
}

// actor is what holds locks.
type actor struct {
	*server
	name   string
	lock   Lock
	grants map[string]*grant // by key
}

// grant is an unreleased grant.
type grant struct {
	nested  int // further acquires of a re-entrant lock that are not released
	lost    <-chan struct{}
	token   int64
	until   time.Time
	dropped chan struct{} // closed by forgetGrant
	watched chan struct{} // closed when no more notices can come
}

// errNoEffect marks operations that certainly had no effect.
var errNoEffect = errors.New("it had no effect")

func noEffect(err error) error { return fmt.Errorf("%w (%w)", err, errNoEffect) }

func (s *server) can(capability string) bool {
	return slices.Contains(s.adapter.Capabilities, capability)
}

// admit gives a request its own context, so that a cancel reaches no other request.
func (s *server) admit(q *request) {
	q.Block = q.Block && s.can("block")
	q.ctx, q.cancel = context.WithCancel(context.Background())
	s.unanswered.Store(q.ID, *q)
	if q.Cancelled {
		s.cancel(q.ID)
	}
}

// cancel cancels the caller of a request, unless that is answered.
func (s *server) cancel(id int64) {
	if q, ok := s.unanswered.Load(id); ok && s.can("cancel") {
		q.(request).cancel()
	}
}

// mayWaitForEver reports whether an acquire without a limit is open.
func (s *server) mayWaitForEver() (found bool) {
	s.unanswered.Range(func(_, q any) bool {
		found = q.(request).Block
		return !found
	})
	return found
}

// act answers the requests of one actor.
func (s *server) act(name string, requests <-chan request) {
	a := &actor{server: s, name: name, grants: map[string]*grant{}}
	if name != "" {
		a.lock = s.opened.(MultiActor).Actor(name)
	}
	for q := range requests {
		s.answer(q, a.serve)
	}
	for key := range a.grants {
		a.forgetGrant(key)
	}
}

// answer serves a request and sends the answer.
func (s *server) answer(q request, serve func(context.Context, request) (answer, error)) {
	defer q.cancel()
	ctx := q.ctx
	if !q.Block {
		timeout := max(operationTimeout, time.Duration(q.Timeout)*time.Millisecond)
		limited, cancel := context.WithTimeout(ctx, q.wait()+timeout)
		defer cancel()
		ctx = limited
	}
	began := time.Now()
	r, err := serve(ctx, q)
	s.unanswered.Delete(q.ID)
	r["id"], r["type"] = q.ID, "ok"
	if err != nil {
		r["type"], r["error"] = "info", err.Error()
		if errors.Is(err, ErrBusy) || errors.Is(err, ErrNotHeld) || errors.Is(err, errNoEffect) {
			r["type"] = "fail"
		} else if !endsWait(err, began, q.Wait) {
			r["thrown"] = answer{"type": typeOf(err)}
		}
	}
	s.send(r)
}

// endsWait reports whether an error is Go's way to end a wait of ms milliseconds whose time is up.
func endsWait(err error, began time.Time, ms int64) bool {
	return ms > 0 && time.Since(began).Milliseconds() >= ms && errors.Is(err, context.DeadlineExceeded)
}

// typeOf names an error by the type of its innermost cause.
func typeOf(err error) string {
	if joined, ok := err.(interface{ Unwrap() []error }); ok && len(joined.Unwrap()) > 0 {
		return typeOf(joined.Unwrap()[0])
	}
	if cause := errors.Unwrap(err); cause != nil {
		return typeOf(cause)
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", err), "*")
}

// measure counts the goroutines of the process, and the bytes in use.
func measure() answer {
	runtime.GC()
	runtime.GC() // only the second collection empties a sync.Pool
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return answer{"threads": runtime.NumGoroutine(), "memory": stats.HeapAlloc}
}

func (a *actor) serve(ctx context.Context, q request) (answer, error) {
	read := time.Now()
	switch {
	case q.F == "open":
		r, err := a.open(ctx, q)
		a.lock = a.opened
		return r, err
	case a.lock == nil:
		return answer{}, noEffect(errors.New("not open"))
	}
	switch q.F {
	case "acquire":
		acquire := a.lock.Acquire
		if q.Mode == "shared" {
			acquire = a.lock.(SharedLocker).AcquireShared
		}
		g, err := acquire(ctx, q.Key, q.wait())
		if err != nil {
			return answer{}, err
		}
		if k := a.grants[q.Key]; k != nil && a.can("reentrant") && !closed(k.lost) {
			k.nested, k.token, k.until = k.nested+1, cmp.Or(g.Token, k.token), g.Until
		} else {
			a.forgetGrant(q.Key)
			a.watchGrant(q.Key, g)
		}
		return g.answer(read), nil
	case "renew":
		l, ok := a.lock.(Renewer)
		if !ok {
			break
		}
		g, err := l.Renew(ctx, q.Key)
		if err != nil {
			return answer{}, err
		}
		if k := a.grants[q.Key]; k != nil {
			k.until = g.Until
		}
		return g.answer(read), nil
	case "release":
		if k := a.grants[q.Key]; k != nil && k.nested > 0 {
			k.nested--
		} else {
			a.forgetGrant(q.Key)
		}
		return answer{}, a.lock.Release(ctx, q.Key)
	case "check":
		if l, ok := a.lock.(Checker); ok {
			return answer{"value": l.Check(q.Key)}, nil
		}
	case "write":
		r, g := answer{}, a.grants[q.Key]
		if g != nil && !g.until.IsZero() && time.Now().After(g.until) {
			return r, noEffect(fmt.Errorf("%w: its deadline has passed", ErrNotHeld))
		}
		if g != nil && g.token != 0 {
			r["token"] = g.token
			q.URL += fmt.Sprintf("&token=%d", g.token)
		}
		_, err := requestResource(ctx, http.MethodPost, q.URL)
		return r, err
	case "measure":
		return answer{"value": measure()}, nil
	case "read":
		body, err := requestResource(ctx, http.MethodGet, q.URL)
		return answer{"value": body}, err
	}
	return answer{}, noEffect(errors.New("cannot " + q.F))
}

func (s *server) open(ctx context.Context, q request) (answer, error) {
	c := Config{Process: q.Process, TTL: time.Duration(q.TTL) * time.Millisecond}
	for _, e := range q.Servers {
		c.URLs = append(c.URLs, e.URL)
	}
	lock, err := s.adapter.Open(ctx, c)
	if err != nil {
		return answer{}, err
	}
	s.opened = lock
	r := answer{"protocol": 1, "name": s.adapter.Name, "version": version(s.adapter.Module), "measures": true}
	can := append([]string{}, s.adapter.Capabilities...)
	declare := func(capability string, has bool) {
		if has && !slices.Contains(can, capability) {
			can = append(can, capability)
		}
	}
	declare("renew", is[Renewer](lock))
	declare("check", is[Checker](lock))
	declare("actors", is[MultiActor](lock))
	declare("shared", is[SharedLocker](lock))
	declare("semaphore", s.adapter.Permits > 0)
	r["capabilities"] = can
	if s.adapter.Permits > 0 {
		r["permits"] = s.adapter.Permits
	}
	if s.adapter.ProductionTTL != 0 {
		r["production_ttl_ms"] = s.adapter.ProductionTTL.Milliseconds()
	}
	return r, nil
}

func is[T any](l Lock) bool {
	_, ok := l.(T)
	return ok
}

func (s *server) close(context.Context, request) (answer, error) {
	if c, ok := s.opened.(io.Closer); ok {
		return answer{}, c.Close()
	}
	return answer{}, nil
}

func version(module string) string {
	if b, ok := debug.ReadBuildInfo(); ok {
		for _, m := range b.Deps {
			if m.Path == module {
				return m.Version
			}
		}
	}
	return "unknown"
}

func (g Grant) answer(read time.Time) answer {
	r := answer{}
	if g.Token != 0 {
		r["token"] = g.Token
	}
	if g.Lease > 0 {
		r["lease_ms"] = g.Lease.Milliseconds()
	}
	if !g.Until.IsZero() {
		r["valid_ms"] = max(1, g.Until.Sub(read).Milliseconds())
	}
	return r
}

// watchGrant records a grant and forwards the notice of its loss.
func (a *actor) watchGrant(key string, g Grant) {
	k := &grant{lost: g.Lost, token: g.Token, until: g.Until, dropped: make(chan struct{}), watched: make(chan struct{})}
	a.grants[key] = k
	go func() {
		defer close(k.watched)
		select {
		case <-g.Lost: // never, if it is nil
			notice := answer{"f": "lost", "key": key}
			if a.name != "" {
				notice["actor"] = a.name
			}
			if !closed(k.dropped) {
				a.send(notice)
			}
		case <-k.dropped:
		}
	}()
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// forgetGrant forgets a grant. When it returns, no notice of its loss can come any more.
func (a *actor) forgetGrant(key string) {
	if g := a.grants[key]; g != nil {
		close(g.dropped)
		<-g.watched
		delete(a.grants, key)
	}
}

func (s *server) send(a answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.out.Encode(a) != nil {
		os.Exit(1) // the harness is gone
	}
}

// requestResource sends a write or a read to the resource, as the protocol requires.
func requestResource(ctx context.Context, method, url string) (string, error) {
	q, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return "", noEffect(err)
	}
	r, err := http.DefaultTransport.RoundTrip(q)
	if err != nil {
		var op *net.OpError
		if errors.As(err, &op) && op.Op == "dial" {
			return "", noEffect(err)
		}
		return "", err
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	body := strings.TrimSpace(string(b))
	switch {
	case err != nil:
		return "", err
	case r.StatusCode == http.StatusOK:
		return string(b), nil
	case r.StatusCode == http.StatusConflict:
		return "", noEffect(errors.New(body))
	}
	return "", fmt.Errorf("%s: %s", r.Status, body)
}
