package replicas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/config/request/destination"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// longestBody limits what is read of the output of a command, or of a call of the outside API.
const longestBody = 1 << 20

// noAnswer is the status of a request whose connection ended first.
const noAnswer = "no answer"

// flight is a request on its way. Its answer may be read once it has landed.
type flight struct {
	servicelog.Request
	sent    request.Request
	to      *replica
	arrived atomic.Bool // the copy has the request
	cancel  context.CancelFunc
	done    chan struct{}

	hung  bool // it was abandoned at its time limit
	code  int  // of HTTP, or 0
	body  string
	said  string // explains a failure better than the body, or is ""
	stray string // the host outside the test that a shell command has tried to reach, or ""

	response   request.Response // of an HTTP request
	retryAfter bool             // the last HTTP answer has the header Retry-After
}

func (f *flight) landed() bool {
	select {
	case <-f.done:
		return true
	default:
		return false
	}
}

// abandon ends the request, if it still waits for its answer.
func (f *flight) abandon() {
	f.cancel()
	<-f.done
}

// usualRefusal matches the JSON in which services refuse a request with the status 200.
var usualRefusal = regexp.MustCompile(`^\s*\{[^{}]*"(?:ok|success)"\s*:\s*false|^\s*\{\s*"errors?"\s*:\s*(?:"[^"]|\{\s*"|\[\s*[{"])`)

// launch sends a request. The caller must wait until it has landed, or abandon it.
func (s *session) launch(r request.Request, to *replica) *flight {
	ctx, cancel := context.WithCancel(s.ctx)
	f := &flight{Request: servicelog.Request{Copy: to.name, Method: r.Method, Sent: s.traffic.Now()}, sent: r, to: to, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer s.traffic.Wake()
		defer close(f.done)
		defer cancel()
		send := s.sendHTTP
		if r.Script != "" {
			send = s.sendScript
		} else if s.config.Kind == servicelog.Job {
			send = s.sendRun
		}
		if err := send(ctx, r, f); err != nil {
			f.Answer, f.said = servicelog.Answer{Outcome: servicelog.Unknown, Status: noAnswer}, err.Error()
		} else if s.config.IsService() && s.refuses(f) {
			f.Outcome, f.Status = servicelog.Refused, f.Status+" (refused)"
		}
		f.Answered = s.traffic.Now()
	}()
	return f
}

func (s *session) refuses(f *flight) bool {
	if s.config.Refused == "" {
		return f.Outcome == servicelog.Done && usualRefusal.MatchString(f.body)
	}
	matches := func(text string) bool {
		found, _ := regexp.MatchString(s.config.Refused, text) // program.Config.Check reports the error
		return found
	}
	return f.Outcome != servicelog.Refused && (matches(strings.TrimSpace(f.body)) || matches(f.Status))
}

func answerOf(code int) servicelog.Answer {
	a := servicelog.Answer{Outcome: servicelog.Done, Status: strconv.Itoa(code)}
	if code >= http.StatusInternalServerError || code == http.StatusRequestTimeout {
		a.Outcome = servicelog.Unknown
	} else if code >= http.StatusBadRequest {
		a.Outcome = servicelog.Refused
	}
	return a
}

func (s *session) sendHTTP(ctx context.Context, r request.Request, f *flight) error {
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { f.arrived.Store(true) }})
	answer, err := s.client.Send(ctx, r, f.to.address, s.variables(f.to.direct))
	f.Answer, f.code, f.response = answerOf(answer.Status), answer.Status, answer
	f.retryAfter = answer.Header["Retry-After"] != nil
	if f.body = answer.Body; f.code/100 == 3 { // the target of a redirect tells how a form has fared
		f.body = answer.Header.Get("Location")
	}
	return err
}

// sendScript runs a shell command. Its {port1} is a proxy that reads the status of the answer, because
// curl succeeds whatever that is.
func (s *session) sendScript(ctx context.Context, r request.Request, f *flight) error {
	mesh, err := proxy.NewMesh()
	if err != nil {
		return err
	}
	defer mesh.Close()
	var asked, last atomic.Pointer[protocol.Message]
	mesh.Tap(func(proxy.Link) proxy.Tap { return statusTap(f, &asked, &last) })
	address, err := mesh.Listen("request", f.Copy, f.to.address)
	if err != nil {
		return err
	}
	values := maps.Clone(f.to.direct)
	_, values[program.FreePort(1)], _ = net.SplitHostPort(address) // the mesh has made the address
	var output strings.Builder
	c := s.command(r.Script, values)
	if s.onTrial(r) {
		gate, err := destination.OpenGate(values)
		if err != nil {
			return err
		}
		defer func() { f.stray = gate.Close() }()
		c.Env = append(c.Env, gate.Variables(r.Script)...)
	}
	c.Line = func(line string) string {
		if output.Len() < longestBody && !progressMeter.MatchString(line) {
			output.WriteString(line + "\n")
		}
		return assignment.ReplaceAllString(line, "") // the value may be a secret that is not known yet
	}
	x, err := process.Start(c)
	if err != nil {
		return err
	}
	f.said, err = x.Wait(ctx)
	if err = errors.Join(err, x.End()); err != nil {
		return err
	}
	f.body = output.String()
	if m := asked.Load(); m != nil {
		f.Method, _, _ = strings.Cut(m.Name, " ")
	}
	if m := last.Load(); m != nil {
		f.code, f.retryAfter = -1, m.RetryAfter
		_, _ = fmt.Sscanf(m.Name, "%d", &f.code) // a request has no status
	}
	if f.Answer = answerOf(f.code); x.Err() != nil && f.Outcome == servicelog.Done {
		f.Answer = servicelog.Answer{Outcome: servicelog.Unknown, Status: x.Err().Error()}
	} else if f.code == 0 {
		f.Status = succeeded
	} else if f.code < 0 { // as in a pipeline that hides the failure of curl
		f.Answer = servicelog.Answer{Outcome: servicelog.Unknown, Status: noAnswer}
	}
	return nil
}

// progressMeter matches the lines that curl prints unless it gets -s.
var progressMeter = regexp.MustCompile(`^\r|^ +(?:% Total|Dload) `)

// statusTap stores each HTTP request on a connection in asked, and each request or answer in last.
func statusTap(f *flight, asked, last *atomic.Pointer[protocol.Message]) proxy.Tap {
	var mu sync.Mutex
	decoder := protocol.NewDecoder()
	return func(up bool, data []byte) ([]proxy.Stop, bool) {
		mu.Lock()
		defer mu.Unlock()
		f.arrived.Store(true)
		for _, m := range decoder.Feed(up, data) {
			if decoder.Protocol() == "HTTP" && m.Kind == protocol.Work {
				if last.Store(&m); m.Request {
					asked.Store(&m)
				}
			}
		}
		return nil, false
	}
}

// send sends a request, and waits until the copies have finished it or some time has passed.
func (s *session) send(r request.Request, to *replica, limit time.Duration) *flight {
	f := s.launch(r, to)
	if !s.await(limit, f.landed) {
		f.abandon()
		f.hung, f.said = true, fmt.Sprintf("it still waited after %v", limit.Round(time.Second))
	}
	s.settle(s.quiet)
	return f
}

// sendWhenReady is send for a copy that may not be ready yet, although its port is open.
// Each request must go through it first, because it proves that a shell command reaches a copy.
func (s *session) sendWhenReady(r request.Request, to *replica) *flight {
	const patience = 5 * time.Second
	for began := time.Now(); ; sleep.For(s.ctx, patience/25) {
		f := s.send(r, to, s.config.Timeout)
		if s.onTrial(r) {
			s.proveReach(r, f)
		}
		if f.code != http.StatusServiceUnavailable || time.Since(began) > patience || s.failed() {
			return f
		}
	}
}

// describe says how a request has failed.
func (s *session) describe(f *flight) string {
	const longest = 200
	text := []rune(strings.Join(strings.Fields(secret.HideFields(s.hide(cmp.Or(f.said, assignment.ReplaceAllString(f.body, ""))))), " "))
	words := strings.TrimSuffix(f.Status+": "+string(text[:min(len(text), longest)]), ": ")
	if x := f.to.process.Load(); x != nil && f.Outcome == servicelog.Unknown && x.Said.LastWords() != "" {
		words += fmt.Sprintf(" (copy-%s.log: %s)", f.Copy, secret.HideFields(x.Said.LastWords()))
	}
	return words
}
