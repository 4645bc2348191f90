package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
)

// actor performs the operations of one actor, one at a time.
type actor struct {
	*server
	name   string // as in its requests: "" unless the client declared CanActors
	client backends.Client
	held   map[string]*hold // grants by lock name
	inbox  chan incoming    // for an actor with its own goroutine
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

// perform performs an operation, whose request was read at the given time.
func (a *actor) perform(ctx context.Context, r Request, read time.Time) (Response, error) {
	switch r.F {
	case history.Acquire:
		g, err := a.acquire(ctx, r)
		if err != nil {
			return Response{}, err
		}
		return grantResponse(g, read), nil
	case history.Renew:
		renewer, ok := a.client.(backends.Renewer)
		if !ok || !a.hello.Can(CanRenew) {
			return Response{}, a.unsupported(r.F)
		}
		g, err := renewer.Renew(ctx, r.Key)
		if err != nil {
			return Response{}, err
		}
		if h := a.held[r.Key]; h != nil && g.Token != nil {
			h.token = g.Token
		}
		return grantResponse(g, read), nil
	case history.Release:
		if h := a.held[r.Key]; h != nil && h.depth > 0 {
			h.depth--
		} else {
			a.forgetGrant(r.Key)
		}
		return Response{}, a.client.Release(ctx, r.Key)
	case history.Check:
		checker, ok := a.client.(backends.Checker)
		if !ok || !a.hello.Can(CanCheck) {
			return Response{}, a.unsupported(r.F)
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
		if h := a.held[r.Key]; h != nil {
			token = h.token
		}
		return Response{Token: token}, a.write(ctx, r, token)
	case history.Read:
		body, err := AskResource(ctx, a.web, http.MethodGet, a.withToken(r))
		if err != nil {
			return Response{}, err
		}
		return Response{Value: jsonString(body)}, nil
	default:
		return Response{}, backends.Failed(fmt.Errorf("unknown request %q", r.F))
	}
}

// acquire takes a lock in the request's mode, and records the grant.
func (a *actor) acquire(ctx context.Context, r Request) (backends.Grant, error) {
	take := a.client.Acquire
	if r.Mode == Shared {
		reader, ok := a.client.(backends.SharedLocker)
		if !ok || !a.hello.Can(CanShare) {
			return backends.Grant{}, a.unsupported("share a lock")
		}
		take = reader.AcquireShared
	}
	g, err := take(ctx, r.Key, time.Duration(r.Wait)*time.Millisecond)
	if err != nil {
		return g, err
	}
	if h := a.held[r.Key]; h != nil && a.hello.Can(CanReentrant) && !h.lost() {
		h.depth++
		h.token = cmp.Or(g.Token, h.token)
		return g, nil
	}
	a.forgetGrant(r.Key)
	a.watchGrant(r.Key, g.Token)
	return g, nil
}

func (a *actor) unsupported(f string) error {
	return backends.Failed(fmt.Errorf("backend %s cannot %s", a.backend.Name, f))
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
func (a *actor) watchGrant(key string, token *int64) {
	ctx, cancel := context.WithCancel(context.Background())
	h := &hold{token: token, release: cancel, watched: make(chan struct{})}
	a.held[key] = h
	n, ok := a.client.(backends.Notifier)
	if !ok || !a.hello.Can(CanNotify) {
		close(h.watched)
		return
	}
	h.lossNotice = n.Lost(key)
	go func() {
		defer close(h.watched)
		select {
		case <-h.lossNotice:
			if ctx.Err() == nil {
				a.send(Response{F: history.Lost, Key: key, Actor: a.name})
			}
		case <-ctx.Done():
		}
	}()
}

// forgetGrant forgets a grant and stops notices of its loss.
func (a *actor) forgetGrant(key string) {
	if h := a.held[key]; h != nil {
		h.release()
		<-h.watched
		delete(a.held, key)
	}
}

// write writes to the resource. If lock and resource are in one database, the client itself
// writes. token is the token of the current grant.
func (a *actor) write(ctx context.Context, r Request, token *int64) error {
	if w, ok := a.client.(backends.Writer); ok && a.config.ResourceDSN != "" {
		return w.Write(ctx, backends.Write{Key: r.Key, Value: r.Value, Process: cmp.Or(a.name, a.config.Process), Op: r.Op, Token: token})
	}
	_, err := AskResource(ctx, a.web, http.MethodPost, a.withToken(r))
	return err
}

// withToken returns the request's URL with the token of the current grant, if any.
func (a *actor) withToken(r Request) string {
	if h := a.held[r.Key]; h != nil && h.token != nil {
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
	body, err := io.ReadAll(io.LimitReader(resp.Body, MaxLine/2))
	if err != nil {
		return "", fmt.Errorf("read the resource's response: %w", err)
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
