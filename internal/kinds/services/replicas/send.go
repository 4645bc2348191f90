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
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// longestBody limits what is read of the output of a command.
const longestBody = 1 << 20

// flight is a request on its way. Its answer may be read once it has landed.
type flight struct {
	learn.Request
	sent    request.Request
	to      *replica
	arrived atomic.Bool // the copy has the request
	cancel  context.CancelFunc
	done    chan struct{}

	stray    string           // the host outside the test that a shell command has tried to reach, or ""
	response request.Response // of an HTTP request
}

func requestsOf(flights []*flight) (all []learn.Request) {
	for _, f := range flights {
		all = append(all, f.Request)
	}
	return all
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

// dispatch sends r as request i. The caller must wait until it has landed, or abandon it.
func (s *session) dispatch(i int, r request.Request, to *replica) *flight {
	ctx, cancel := context.WithCancel(s.ctx)
	f := &flight{sent: r, to: to, cancel: cancel, done: make(chan struct{})}
	f.Index, f.Copy, f.Method, f.Sent, to.used = i, to.name, r.Method, s.traffic.Now(), true
	s.asked.Store(new(to.address))
	if s.data != nil { // before that, the work of a preparation belongs to the initial data
		s.traffic.Park()
	}
	answered := s.traffic.Asked(to.name)
	go func() {
		defer s.traffic.Wake()
		defer close(f.done)
		defer cancel()
		if err := s.driver.send(ctx, f); err != nil {
			f.Reply.Lost, f.Reply.Said = true, err.Error()
		}
		answered()
		f.Answered = s.traffic.Now()
		s.model.Answer(&f.Request, s.calls()) // the model learns nothing while a request is on its way
	}()
	return f
}

// ask sends request i, and waits until the copies have finished it or some time has passed.
func (s *session) ask(i int, to *replica, limit time.Duration) *flight {
	return s.land(s.dispatch(i, s.sender.requests[i], to), limit)
}

// land waits until the copies have finished a request with its queued work, or until some time has passed without an answer.
func (s *session) land(f *flight, limit time.Duration) *flight {
	how := shift{since: f.Sent}
	if s.await(f, limit); f.to == s.a && s.traffic.Calls(false).Where(func(c *servicelog.Call) bool { return c.Sent < f.Sent }).First() == nil {
		how.first = s.a // the profile of a request comes from the first copy alone
	}
	s.drain(how)
	return f
}

// await is land without the queued work.
func (s *session) await(f *flight, limit time.Duration) *flight {
	if !s.watch.Await(limit, f.landed) {
		f.abandon()
		f.Reply.Hung, f.Reply.Said = true, fmt.Sprintf("it still waited after %v", limit.Round(time.Second))
	}
	s.awaitLateWork(f)
	return f
}

// awaitLateWork waits until the copies have done what follows the answers to some requests, which must have landed.
func (s *session) awaitLateWork(flights ...*flight) {
	s.watch.SettleSooner(s.model.Late.Quiet, func() time.Duration {
		return s.model.Late.QuietAfter(requestsOf(flights), s.traffic.Calls(false).Where(func(c *servicelog.Call) bool { return c.Sent >= flights[0].Sent }))
	})
}

// askWhenReady is ask for a copy that may not be ready yet, although its port is open.
// Each request must go through it first, because it proves that a shell command reaches a copy.
func (s *session) askWhenReady(i int, r request.Request, to *replica) *flight {
	const patience = 5 * time.Second
	for began := time.Now(); ; sleep.For(s.ctx, patience/25) {
		f := s.land(s.dispatch(i, r, to), s.Config.Timeout)
		if s.onTrial(r) {
			s.proveReach(r, f)
		}
		if f.Reply.Code != http.StatusServiceUnavailable || time.Since(began) > patience || s.failed() {
			return f
		}
	}
}

func (s *session) sendHTTP(ctx context.Context, f *flight) error {
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { f.arrived.Store(true) }})
	answer, err := s.sender.Send(ctx, f.sent, f.to.address, s.variables(f.to.Direct))
	f.response, f.Reply = answer, learn.Reply{Code: answer.Status, Body: answer.Body, RetryAfter: answer.Header["Retry-After"] != nil}
	f.Reply.Usual = answer.Status != 0 && answer.Status == s.sender.usual
	if answer.Status/100 == 3 { // the target of a redirect tells how a form has fared
		f.Reply.Body = answer.Header.Get("Location")
	}
	return err
}

// sendScript runs a shell command. Its {port1} is a proxy that reads the status of the answer, because
// curl succeeds whatever that is.
func (s *session) sendScript(ctx context.Context, f *flight) error {
	r := f.sent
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
	values := maps.Clone(f.to.Direct)
	_, values[program.FreePort(1)], _ = net.SplitHostPort(address) // the mesh has made the address
	var output strings.Builder
	c := s.rig.Command(r.Script, values)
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
	f.Reply.Said, err = x.Wait(ctx)
	if err = errors.Join(err, x.End()); err != nil {
		return err
	}
	f.Reply.Body = output.String()
	if m := asked.Load(); m != nil {
		f.Method = m.Facts.Method
	}
	if m := last.Load(); m != nil {
		code, _ := strconv.Atoi(m.Reply.Code) // a request has no status
		f.Reply.Code, f.Reply.RetryAfter = cmp.Or(code, -1), m.RetryAfter
	}
	if x.Err() != nil {
		f.Reply.Exit = x.Err().Error()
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

// describe says how a request has failed.
func (s *session) describe(f *flight) string {
	const longest = 200
	text := []rune(strings.Join(strings.Fields(secret.HideFields(s.rig.Hide(cmp.Or(f.Reply.Said, assignment.ReplaceAllString(f.Reply.Body, ""))))), " "))
	words := strings.TrimSuffix(f.Status+": "+string(text[:min(len(text), longest)]), ": ")
	if x := f.to.Process(); x != nil && f.Outcome == servicelog.Unknown && x.Said.LastWords() != "" {
		words += fmt.Sprintf(" (copy-%s.log: %s)", f.Copy, secret.HideFields(x.Said.LastWords()))
	}
	return words
}
