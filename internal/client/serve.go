package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/selfexec"
)

// operationTimeout is how long an operation may take. An acquire may take longer by the
// time that it should wait for the lock. After the timeout, the outcome is unknown.
const operationTimeout = 5 * time.Second

// Dialer opens connections to the servers.
type Dialer = backends.Dialer

// Serve is the client's side of the protocol, for a client of the backend b. It reads
// requests from in, and writes the answers to out. It returns nil after a close request, or
// at the end of the input. Otherwise, it returns the error that prevented reading or
// writing. The client connects to its servers and to the resource with dial; nil means the
// machine's network.
func Serve(ctx context.Context, in io.Reader, out io.Writer, b backends.Backend, dial Dialer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &server{
		backend: b,
		out:     make(chan *json.Encoder, 1),
		held:    map[string]*hold{},
		dial:    dial,
		web: &http.Client{
			Transport:     &http.Transport{MaxIdleConnsPerHost: 1, DialContext: dial}, // no proxy: the resource is local
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	s.out <- json.NewEncoder(out)
	defer s.close()

	// The end of the input means that the harness has ended. Notice that even during an
	// operation.
	requests := make(chan Request)
	ended := make(chan error, 1)
	go func() {
		defer cancel()
		ended <- readRequests(ctx, in, requests)
	}()
	for {
		select {
		case err := <-ended:
			return err
		case r := <-requests:
			if err := s.send(s.serve(ctx, r)); err != nil {
				return fmt.Errorf("answer: %w", err)
			}
			if r.F == "close" {
				return nil
			}
		}
	}
}

func readRequests(ctx context.Context, in io.Reader, requests chan<- Request) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(make([]byte, 0, 4096), maxLine)
	for n := 1; lines.Scan(); n++ {
		var r Request
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			return fmt.Errorf("line %d is not a request: %w", n, err)
		}
		select {
		case requests <- r:
		case <-ctx.Done():
			return nil
		}
	}
	return lines.Err()
}

// server is a client that answers requests one at a time.
type server struct {
	backend backends.Backend
	client  backends.Client
	config  backends.Config
	dial    Dialer
	held    map[string]*hold // grants by lock name
	web     *http.Client

	// out contains the encoder while nobody uses it. It works like a mutex, because loss notices
	// may be sent at any time. A real mutex would stop virtual time while a frozen client writes.
	out chan *json.Encoder
}

// hold is an unreleased grant.
type hold struct {
	token      *int64
	depth      int                // unreleased grants of a reentrant lock beyond the first
	release    context.CancelFunc // stops the goroutine that watches for the loss of the lock
	watched    chan struct{}      // closed when the watch has ended
	lossNotice <-chan struct{}    // closed on loss; nil without notices
}

// lost reports whether the client knows that it lost the lock.
func (h *hold) lost() bool {
	select {
	case <-h.lossNotice:
		return true
	default:
		return false
	}
}

func (s *server) send(r Response) error {
	out := <-s.out
	defer func() { s.out <- out }()
	return out.Encode(r)
}

func (s *server) close() {
	for key := range s.held {
		s.forgetGrant(key)
	}
	if s.client != nil {
		s.client.Close() // the process ends, so nobody needs the error
	}
	s.web.CloseIdleConnections()
}

// serve executes a request and returns the answer.
func (s *server) serve(ctx context.Context, r Request) Response {
	read := time.Now()
	ctx, cancel := context.WithTimeout(ctx, time.Duration(r.Wait)*time.Millisecond+operationTimeout)
	defer cancel()
	answer, err := s.execute(ctx, r, read)
	answer.ID = r.ID
	switch {
	case err == nil:
		answer.Type = history.OK
	case backends.IsFailed(err):
		answer.Type, answer.Error = history.Fail, err.Error()
	default:
		answer.Type, answer.Error = history.Info, err.Error()
	}
	return answer
}

func (s *server) execute(ctx context.Context, r Request, read time.Time) (Response, error) {
	if r.F == "open" {
		return s.open(ctx, r)
	}
	if r.F == "close" {
		return Response{}, nil
	}
	if s.client == nil {
		return Response{}, backends.Failed(errors.New("not opened yet"))
	}
	switch r.F {
	case history.Acquire:
		g, err := s.client.Acquire(ctx, r.Key, time.Duration(r.Wait)*time.Millisecond)
		if err != nil {
			return Response{}, err
		}
		if h := s.held[r.Key]; h != nil && s.backend.Has(backends.Reentrant) && !h.lost() {
			h.depth++
			return grantResponse(g, read), nil
		}
		s.forgetGrant(r.Key)
		s.watchGrant(r.Key, g.Token)
		return grantResponse(g, read), nil
	case history.Renew:
		renewer, ok := s.client.(backends.Renewer)
		if !ok {
			return Response{}, s.unsupported(r.F)
		}
		g, err := renewer.Renew(ctx, r.Key)
		if err != nil {
			return Response{}, err
		}
		if h := s.held[r.Key]; h != nil && g.Token != nil {
			h.token = g.Token
		}
		return grantResponse(g, read), nil
	case history.Release:
		if h := s.held[r.Key]; h != nil && h.depth > 0 && !h.lost() {
			h.depth--
		} else {
			s.forgetGrant(r.Key)
		}
		return Response{}, s.client.Release(ctx, r.Key)
	case history.Check:
		checker, ok := s.client.(backends.Checker)
		if !ok {
			return Response{}, s.unsupported(r.F)
		}
		holds, err := checker.Check(ctx, r.Key)
		if err != nil {
			return Response{}, err
		}
		if holds {
			return Response{Value: json.RawMessage("true")}, nil
		}
		return Response{Value: json.RawMessage("false")}, nil
	case history.Write:
		var token *int64
		if h := s.held[r.Key]; h != nil {
			token = h.token
		}
		return Response{Token: token}, s.write(ctx, r, token)
	case history.Read:
		body, err := AskResource(ctx, s.web, http.MethodGet, s.withToken(r))
		if err != nil {
			return Response{}, err
		}
		return Response{Value: jsonString(body)}, nil
	default:
		return Response{}, backends.Failed(fmt.Errorf("unknown request %q", r.F))
	}
}

func (s *server) unsupported(f string) error {
	return backends.Failed(fmt.Errorf("backend %s cannot %s", s.backend.Name, f))
}

func (s *server) open(ctx context.Context, r Request) (Response, error) {
	if s.client != nil {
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
	s.client = c
	return Response{Protocol: Version, Name: s.backend.Name, Version: fmt.Sprint(Version), Capabilities: s.capabilities()}, nil
}

func (s *server) capabilities() []string {
	can := []string{CanWait}
	for _, c := range []struct {
		capability string
		has        bool
	}{
		{CanToken, s.backend.Has(backends.Token)},
		{CanLease, s.backend.Has(backends.Lease)},
		{CanRenew, implements[backends.Renewer](s.client)},
		{CanCheck, implements[backends.Checker](s.client)},
		{CanNotify, implements[backends.Notifier](s.client)},
		{CanDeadline, s.backend.Has(backends.Deadline)},
		{CanReentrant, s.backend.Has(backends.Reentrant)},
		{CanKeep, s.backend.Has(backends.KeepAlive)},
		{CanExit, s.backend.Has(backends.Exits)},
	} {
		if c.has {
			can = append(can, c.capability)
		}
	}
	return can
}

func implements[T any](v any) bool {
	_, ok := v.(T)
	return ok
}

// grantResponse converts a grant to an answer. In a grant, TTL counts from the request and
// Valid from now. In an answer, both count from the moment at which the request was read.
func grantResponse(g backends.Grant, read time.Time) Response {
	r := Response{Token: g.Token, TTL: g.TTL.Milliseconds()}
	if g.Valid > 0 {
		r.Valid = (time.Since(read) + g.Valid).Milliseconds()
	}
	return r
}

// watchGrant records a grant and forwards the notice of its loss.
func (s *server) watchGrant(key string, token *int64) {
	ctx, cancel := context.WithCancel(context.Background())
	h := &hold{token: token, release: cancel, watched: make(chan struct{})}
	s.held[key] = h
	n, ok := s.client.(backends.Notifier)
	if !ok {
		close(h.watched)
		return
	}
	h.lossNotice = n.Lost(key)
	go func() {
		defer close(h.watched)
		select {
		case <-h.lossNotice:
			if ctx.Err() == nil {
				// Ignore the error: if the pipe is broken, the next answer fails too.
				_ = s.send(Response{F: history.Lost, Key: key})
			}
		case <-ctx.Done():
		}
	}()
}

// forgetGrant forgets a grant and stops notices of its loss.
func (s *server) forgetGrant(key string) {
	if h := s.held[key]; h != nil {
		h.release()
		<-h.watched
		delete(s.held, key)
	}
}

// write writes to the resource. If lock and resource are in one database, the client itself
// writes. token is the token of the current grant.
func (s *server) write(ctx context.Context, r Request, token *int64) error {
	if w, ok := s.client.(backends.Writer); ok && s.config.ResourceDSN != "" {
		return w.Write(ctx, backends.Write{Key: r.Key, Value: r.Value, Process: s.config.Process, Op: r.Op, Token: token})
	}
	_, err := AskResource(ctx, s.web, http.MethodPost, s.withToken(r))
	return err
}

// withToken returns the request's URL with the token of the current grant, if any.
func (s *server) withToken(r Request) string {
	if h := s.held[r.Key]; h != nil && h.token != nil {
		return fmt.Sprintf("%s&token=%d", r.URL, *h.token)
	}
	return r.URL
}

// AskResource sends a request to the resource and returns the answer's body.
func AskResource(ctx context.Context, web *http.Client, method, url string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return "", backends.Failed(fmt.Errorf("the request's url: %w", err))
	}
	resp, err := web.Do(req)
	if err != nil {
		if backends.NotDialed(err) {
			return "", backends.Failed(err)
		}
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxLine/2))
	if err != nil {
		return "", fmt.Errorf("read the resource's answer: %w", err)
	}
	switch resp.StatusCode {
	case http.StatusOK:
		return string(body), nil
	case http.StatusConflict:
		return "", fmt.Errorf("%w (%s)", backends.ErrRejected, strings.TrimSpace(string(body)))
	default:
		return "", fmt.Errorf("the resource answered %s: %s", resp.Status, strings.TrimSpace(string(body)))
	}
}

// Command returns the command that runs one client of a backend.
func Command(b backends.Backend) ([]string, error) {
	if b.Command != nil {
		return b.Command()
	}
	return selfexec.Command("worker", b.Name)
}

func init() { selfexec.Register("worker", worker) }

// worker runs the client process of a built-in backend.
func worker(args []string) int {
	if len(args) != 1 {
		fmt.Fprintln(os.Stderr, "usage: lockcheck worker BACKEND")
		return 2
	}
	b, err := backends.Find(args[0])
	if err != nil {
		fmt.Fprintln(os.Stderr, "lockcheck worker:", err)
		return 2
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(1) // the client does one operation at a time, so more processors would only cost time
	}
	if err := Serve(context.Background(), pollable(os.Stdin), os.Stdout, b, nil); err != nil {
		fmt.Fprintf(os.Stderr, "lockcheck worker %s: %v\n", b.Name, err)
		return 1
	}
	return 0
}

// pollable returns the input as a file that the runtime polls, if it is a pipe. A read that
// waits for input then does not block a thread.
func pollable(in *os.File) *os.File {
	info, err := in.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return in // polling a terminal would change its mode for other processes
	}
	fd := in.Fd()
	if syscall.SetNonblock(int(fd), true) != nil {
		return in
	}
	return os.NewFile(fd, in.Name())
}
