package execute

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/requests"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// attempt is a request that has been sent. Its answer may be read only after it has ended.
type attempt struct {
	learn.Request
	sent    request.Request
	result  requests.Result
	arrived atomic.Bool // the copy has the request
	cancel  context.CancelFunc
	done    chan struct{}
}

func (x *attempt) hasEnded() bool {
	select {
	case <-x.done:
		return true
	default:
		return false
	}
}

func (x *attempt) succeeded() bool { return x.Outcome == servicelog.Done }

// abandon ends the attempt, if it still waits for its answer.
func (x *attempt) abandon() {
	x.cancel()
	<-x.done
}

func requestsOf(attempts []*attempt) (all []learn.Request) {
	for _, x := range attempts {
		all = append(all, x.Request)
	}
	return all
}

// callsOf returns the calls that a copy sent during an attempt.
func (e *env) callsOf(x *attempt) servicelog.Calls { return e.calls().During(x.Request.Request) }

// describe says how an attempt has failed.
func (e *env) describe(x *attempt) string {
	const longest = 200
	said := e.hideOutput(cmp.Or(x.Reply.Said, requests.WithoutAssignments(x.Reply.Body)))
	oneLine := []rune(strings.Join(strings.Fields(said), " "))
	text := strings.TrimSuffix(x.ShownStatus()+": "+string(oneLine[:min(len(oneLine), longest)]), ": ")
	if p := e.inspector.Process(x.Copy); p != nil && x.Outcome == servicelog.Unknown && p.Said.LastWords() != "" {
		text += fmt.Sprintf(" (copy-%s.log: %s)", x.Copy, secret.HideFields(p.Said.LastWords()))
	}
	return text
}

// client sends requests, and waits for their answers and for the work that follows.
type client struct {
	env      *env
	launcher *launcher
	backlog  *backlog
}

// start sends r as request i, without waiting. The caller must wait until the attempt has ended, or abandon it.
func (c *client) start(ctx context.Context, i int, r request.Request, to string) *attempt {
	e := c.env
	ctx, cancel := context.WithCancel(ctx)
	x := &attempt{sent: r, cancel: cancel, done: make(chan struct{})}
	x.Index = i
	x.Copy = to
	x.Sent = e.traffic.Now()
	c.launcher.used[to] = true
	if e.data.IsTracked() { // park nothing before tracking begins, because that work belongs to the initial data
		e.traffic.Park()
	}
	answered := e.traffic.Asked(to)
	e.traffic.Patcher.BeginRequest(to)
	go func() {
		defer e.traffic.Wake()
		defer close(x.done)
		defer cancel()
		x.result = e.sender.Send(ctx, r, to, func() { x.arrived.Store(true) })
		e.endPatchedRequest(ctx, to, x.result)
		answered()
		x.Answered = e.traffic.Now()
		if began := x.result.LastStep; !began.IsZero() {
			x.LastStep = time.Duration(e.traffic.Now()-x.Sent) - time.Since(began)
		}
		x.Method = x.result.Method
		x.Reply = x.result.Reply
		e.model.Answer(&x.Request, e.calls()) // safe, because the model learns nothing while a request is in progress
	}()
	return x
}

// send sends r as request i, and waits until the copies have finished it, including its queued work.
// After limit, the attempt counts as hung.
func (c *client) send(ctx context.Context, i int, r request.Request, to string, limit time.Duration) (*attempt, error) {
	x := c.start(ctx, i, r, to)
	c.await(ctx, x, limit)
	options := drainOptions{since: x.Sent}
	isEarlier := func(call *servicelog.Call) bool { return call.Sent < x.Sent }
	if to == a && !slices.ContainsFunc(c.env.traffic.Calls(false), isEarlier) {
		options.firstTimer = a // the profile of a request must have only calls of A
	}
	return x, c.backlog.drain(ctx, options)
}

// ask sends request i with the limit of --timeout, and waits until the copies have finished it.
func (c *client) ask(ctx context.Context, i int, to string) (*attempt, error) {
	return c.send(ctx, i, c.env.sender.List()[i], to, c.env.config.Timeout)
}

// await waits for the answer to an attempt, and for the calls that follow the answer. Queued work stays parked.
func (c *client) await(ctx context.Context, x *attempt, limit time.Duration) {
	if !c.env.awaitAnswers(ctx, limit, x.hasEnded) {
		x.abandon()
		x.Reply.Hung = true
		x.Reply.Said = fmt.Sprintf("it still waited after %v", limit.Round(time.Second))
	}
	c.awaitLateWork(ctx, x)
}

// awaitLateWork waits for the calls that follow the answers. The attempts must have ended.
func (c *client) awaitLateWork(ctx context.Context, attempts ...*attempt) {
	e := c.env
	e.watch.SettleSooner(ctx, e.model.Late.Quiet, func() time.Duration {
		return e.model.Late.QuietAfter(requestsOf(attempts), sentSince(e.traffic.Calls(false), attempts[0].Sent))
	})
}

// sendFirst sends a request to a copy for the first time. It repeats the request while the copy answers with 503,
// and checks that a shell command reaches the copy.
func (c *client) sendFirst(ctx context.Context, i int, r request.Request, to string) (*attempt, error) {
	const patience = 5 * time.Second
	for began := time.Now(); ; sleep.For(ctx, patience/25) {
		x, err := c.send(ctx, i, r, to, c.env.config.Timeout)
		if err == nil && c.env.preparer.IsUntrusted(r) {
			err = c.checkDestination(ctx, x)
		}
		if err != nil || x.Reply.Code != http.StatusServiceUnavailable || time.Since(began) > patience {
			return x, err
		}
	}
}

// checkDestination returns an error unless the first run of a shell command has stayed within the test, and has reached a copy.
func (c *client) checkDestination(ctx context.Context, x *attempt) error {
	const patience = 5 * time.Second // a copy may take its request from a queue
	e := c.env
	if x.result.Stray != "" {
		return fmt.Errorf("the request %s was stopped: %w", x.sent.Title(), program.FixedAddress(x.result.Stray))
	}
	if !x.succeeded() { // skip the check, because the caller reports the failed request
		return nil
	}
	reached, err := e.watch.Poll(ctx, min(patience, e.config.Timeout), func() (bool, error) {
		if e.config.ReachesUnseen(x.sent.Script) || x.arrived.Load() || len(e.calls()) > 0 {
			return true, nil
		}
		changes, err := e.changes(ctx)
		return slices.ContainsFunc(changes, func(c contents.Change) bool { return !e.model.Filter.IsBackground(c.Table) }), err
	})
	if err != nil {
		return err
	}
	if !reached {
		return fmt.Errorf("the request %s has reached no replica, so it ran only once: let the command send to 127.0.0.1:{port1}", x.sent.Title())
	}
	e.preparer.Trust(x.sent)
	return nil
}

// prepare sends the requests of --prepare to A, and then checks that each variable in the other requests has a value.
func (c *client) prepare(ctx context.Context) (err error) {
	e := c.env
	var preparation []request.Request
	if e.config.Prepare != "" {
		if preparation, err = e.config.ParseRequests(e.config.Prepare); err != nil {
			return err
		}
	}
	for _, r := range preparation {
		if err := c.sendPreparation(ctx, r); err != nil {
			return err
		}
	}
	for _, r := range e.sender.List() {
		if err := e.preparer.Check(r); err != nil {
			return err
		}
	}
	return nil
}

func (c *client) sendPreparation(ctx context.Context, r request.Request) error {
	e := c.env
	r.Prepares = true
	if err := e.preparer.Check(r); err != nil {
		return err
	}
	x, err := c.sendFirst(ctx, 0, r, a)
	e.preparer.Export(x.result) // even a failed answer may have secrets to hide
	if err == nil && e.model.Answers.FailsAlone(x.Request) {
		return fmt.Errorf("--prepare failed: %s", e.describe(x))
	}
	return err
}
