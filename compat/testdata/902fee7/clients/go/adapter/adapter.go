// Package adapter speaks lockcheck's client protocol for lock libraries in Go. An
// adapter only has to open, acquire and release the lock. The package needs nothing but
// the standard library, so that you can copy its one file. See docs/client-protocol.md.
package adapter

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime/debug"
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
}

// Config says what a client connects to.
type Config struct {
	Process string        // name of the client
	URLs    []string      // of the servers
	TTL     time.Duration // lease to request
}

// Lock is one client of a lock, used by one goroutine. It may also be a Renewer
// or Checker.
//
// An error that wraps ErrBusy or ErrNotHeld means that the operation certainly had no
// effect. After any other error, the outcome is unknown.
type Lock interface {
	// Acquire waits for the lock for up to wait. If wait is 0, it tries once.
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

// Grant is the result of an acquire or a renewal. Fields that a library does not support
// stay zero.
type Grant struct {
	Token int64           // fencing token
	Lease time.Duration   // promised by the service, counted from the call
	Until time.Time       // when the client stops acting as the holder, and no longer writes
	Lost  <-chan struct{} // closed when the library learns that it lost the lock
}

var (
	ErrBusy    = errors.New("lock is held by another")
	ErrNotHeld = errors.New("lock is not held")
)

// operationTimeout limits each operation. An acquire may take this long in addition to
// its wait.
const operationTimeout = 5 * time.Second

// Main serves requests on standard input until it is asked to close or the
// harness is gone.
func Main(a Adapter) {
	s := &server{adapter: a, grants: map[string]*grant{}, out: json.NewEncoder(os.Stdout)}
	requests := make(chan request)
	go func() {
		defer os.Exit(0) // the harness is gone, so no operation matters any more
		in := bufio.NewReader(os.Stdin)
		for {
			line, err := in.ReadBytes('\n')
			var q request
			if err != nil || json.Unmarshal(line, &q) != nil {
				return
			}
			requests <- q
		}
	}()
	for q := range requests {
		read := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), time.Duration(q.Wait)*time.Millisecond+operationTimeout)
		r, err := s.serve(ctx, q, read)
		cancel()
		r["id"], r["type"] = q.ID, "ok"
		if err != nil {
			r["type"], r["error"] = "info", err.Error()
			if errors.Is(err, ErrBusy) || errors.Is(err, ErrNotHeld) || errors.Is(err, errNoEffect) {
				r["type"] = "fail"
			}
		}
		s.send(r)
		if q.F == "close" {
			os.Exit(0)
		}
	}
}

// request is a request of the harness; see docs/client-protocol.md.
type request struct {
	ID      int64  `json:"id"`
	F       string `json:"f"`
	Process string `json:"process"`
	Servers []struct {
		URL string `json:"url"`
	} `json:"servers"`
	TTL  int64  `json:"ttl_ms"`
	Key  string `json:"key"`
	Wait int64  `json:"wait_ms"`
	URL  string `json:"url"`
}

type answer = map[string]any

type server struct {
	adapter Adapter
	lock    Lock
	grants  map[string]*grant // by key

	mu  sync.Mutex // guards out, since loss notices come at any time
	out *json.Encoder
}

// grant is an unreleased grant.
type grant struct {
	token   int64
	until   time.Time
	dropped chan struct{} // closed by forgetGrant
	watched chan struct{} // closed when no more notices can come
}

// errNoEffect marks operations that certainly had no effect.
var errNoEffect = errors.New("it had no effect")

func noEffect(err error) error { return fmt.Errorf("%w (%w)", err, errNoEffect) }

func (s *server) serve(ctx context.Context, q request, read time.Time) (answer, error) {
	switch {
	case q.F == "close":
		return answer{}, nil
	case q.F == "open":
		return s.open(ctx, q)
	case s.lock == nil:
		return answer{}, noEffect(errors.New("not open"))
	}
	switch q.F {
	case "acquire":
		g, err := s.lock.Acquire(ctx, q.Key, time.Duration(q.Wait)*time.Millisecond)
		if err != nil {
			return answer{}, err
		}
		s.forgetGrant(q.Key)
		s.watchGrant(q.Key, g)
		return g.answer(read), nil
	case "renew":
		l, ok := s.lock.(Renewer)
		if !ok {
			break
		}
		g, err := l.Renew(ctx, q.Key)
		if err != nil {
			return answer{}, err
		}
		if k := s.grants[q.Key]; k != nil {
			k.until = g.Until
		}
		return g.answer(read), nil
	case "release":
		s.forgetGrant(q.Key)
		return answer{}, s.lock.Release(ctx, q.Key)
	case "check":
		if l, ok := s.lock.(Checker); ok {
			return answer{"value": l.Check(q.Key)}, nil
		}
	case "write":
		r, g := answer{}, s.grants[q.Key]
		if g != nil && !g.until.IsZero() && time.Now().After(g.until) {
			return r, noEffect(fmt.Errorf("%w: its deadline has passed", ErrNotHeld))
		}
		if g != nil && g.token != 0 {
			r["token"] = g.token
			q.URL += fmt.Sprintf("&token=%d", g.token)
		}
		_, err := requestResource(ctx, http.MethodPost, q.URL)
		return r, err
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
	var err error
	if s.lock, err = s.adapter.Open(ctx, c); err != nil {
		return answer{}, err
	}
	can := append([]string{}, s.adapter.Capabilities...)
	if _, ok := s.lock.(Renewer); ok {
		can = append(can, "renew")
	}
	if _, ok := s.lock.(Checker); ok {
		can = append(can, "check")
	}
	return answer{"protocol": 1, "name": s.adapter.Name, "version": version(s.adapter.Module), "capabilities": can}, nil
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
func (s *server) watchGrant(key string, g Grant) {
	k := &grant{token: g.Token, until: g.Until, dropped: make(chan struct{}), watched: make(chan struct{})}
	s.grants[key] = k
	go func() {
		defer close(k.watched)
		select {
		case <-g.Lost: // never, if it is nil
			select {
			case <-k.dropped:
			default:
				s.send(answer{"f": "lost", "key": key})
			}
		case <-k.dropped:
		}
	}()
}

// forgetGrant forgets a grant. When it returns, no notice of its loss can come any more.
func (s *server) forgetGrant(key string) {
	if g := s.grants[key]; g != nil {
		close(g.dropped)
		<-g.watched
		delete(s.grants, key)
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
