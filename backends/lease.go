package backends

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

// LeaseService is a lock service whose grants end after a TTL. Each operation is atomic on the
// service. Errors follow the rules of [Client].
type LeaseService interface {
	// Take takes the lock, or returns ErrBusy. The id identifies the grant in Extend and Free.
	// token is nil if the service has none.
	Take(ctx context.Context, key string) (id string, token *int64, err error)
	// Extend renews a lease for a full TTL. ErrNotHeld means that it has ended.
	Extend(ctx context.Context, key, id string) error
	// Free ends a grant. ErrNotHeld means that it had already ended.
	Free(ctx context.Context, key, id string) error
	Close() error
}

// LeaseClient is a [Client], [Renewer] and [Checker] of a LeaseService. By its own clock, it
// holds a lock until the TTL has passed since it sent the request. It is not safe for concurrent
// use.
type LeaseClient struct {
	service LeaseService
	ttl     time.Duration
	held    map[string]lease // by key
}

// NewLeaseClient returns a client, whose Close also closes the service.
func NewLeaseClient(s LeaseService, ttl time.Duration) *LeaseClient {
	return &LeaseClient{s, ttl, map[string]lease{}}
}

// lease is what the client knows about its grant.
type lease struct {
	id    string
	token *int64
	until time.Time // its end by the client's clock
}

func (c *LeaseClient) Acquire(ctx context.Context, key string, wait time.Duration) (Grant, error) {
	return Poll(ctx, wait, func(ctx context.Context) (Grant, error) {
		asked := time.Now()
		id, token, err := c.service.Take(ctx, key)
		if err != nil {
			return Grant{}, err // if the lock was granted, its lease ends by itself
		}
		return c.granted(ctx, key, lease{id, token, asked.Add(c.ttl)}, TooLate(asked, c.ttl))
	})
}

func (c *LeaseClient) Renew(ctx context.Context, key string) (Grant, error) {
	l, ok := c.held[key]
	if !ok {
		return Grant{}, ErrNotHeld
	}
	asked := time.Now()
	err := c.service.Extend(ctx, key, l.id)
	if errors.Is(err, ErrNotHeld) {
		delete(c.held, key)
	}
	if err != nil {
		return Grant{}, err
	}
	late := TooLate(asked, c.ttl)
	if late != nil {
		delete(c.held, key)
		late = fmt.Errorf("%w: %w", ErrNotHeld, late)
	}
	return c.granted(ctx, key, lease{l.id, l.token, asked.Add(c.ttl)}, late)
}

// granted records a lease. If late is not nil, it frees the lock instead, and returns late. If
// that fails, the outcome is unknown.
func (c *LeaseClient) granted(ctx context.Context, key string, l lease, late error) (Grant, error) {
	if late == nil {
		c.held[key] = l
		return Grant{Token: l.token, TTL: c.ttl}, nil
	}
	if err := c.service.Free(ctx, key, l.id); err != nil && !errors.Is(err, ErrNotHeld) {
		return Grant{}, fmt.Errorf("%v; releasing the lock also failed: %v", late, err)
	}
	return Grant{}, late
}

func (c *LeaseClient) Release(ctx context.Context, key string) error {
	l, ok := c.held[key]
	if !ok {
		return ErrNotHeld
	}
	err := c.service.Free(ctx, key, l.id)
	if err == nil || errors.Is(err, ErrNotHeld) {
		delete(c.held, key)
		return err
	}
	c.held[key] = lease{id: l.id, token: l.token} // the client may release again, but no longer relies on the lock
	return err
}

// Check reports whether the lease still runs now, by the client's own clock.
func (c *LeaseClient) Check(_ context.Context, key string) (bool, error) {
	l, ok := c.held[key]
	return ok && time.Now().Before(l.until), nil
}

func (c *LeaseClient) Close() error { return c.service.Close() }

// Bounds of the pauses between the tries of Poll. The pauses are random, so that waiters
// do not all try at the same moment.
const (
	minPoll = 2 * time.Millisecond
	maxPoll = 6 * time.Millisecond
)

type pausesKey struct{}

// WithPauses returns a context in which Poll takes its pauses from next, one call at a time.
func WithPauses(ctx context.Context, next func() time.Duration) context.Context {
	var mu sync.Mutex // the actors of a client share the context
	return context.WithValue(ctx, pausesKey{}, func() time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return next()
	})
}

// Poll implements Acquire for a lock service that cannot queue waiting clients. It
// calls try again as long as try returns ErrBusy and wait has not passed. The TTL of
// the grant is counted from the call of Poll.
func Poll(ctx context.Context, wait time.Duration, try func(context.Context) (Grant, error)) (Grant, error) {
	nextPause, ok := ctx.Value(pausesKey{}).(func() time.Duration)
	if !ok {
		nextPause = func() time.Duration { return minPoll + rand.N(maxPoll-minPoll) }
	}
	invoked := time.Now()
	for {
		tried := time.Now()
		g, err := try(ctx)
		if err == nil && g.TTL > 0 {
			g.TTL += tried.Sub(invoked)
		}
		if !errors.Is(err, ErrBusy) {
			return g, err
		}
		pause := nextPause()
		if time.Since(invoked)+pause > wait {
			return g, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return g, err // still busy: this try certainly had no effect
		}
	}
}

// TooLate returns an error if the answer to a request took so long that the granted
// lease may already be over. asked is the time of the request, ttl the length of the
// lease. The client must not rely on such a lease. The error says that the acquire had
// no effect, so the caller must release the lock before it returns the error.
func TooLate(asked time.Time, ttl time.Duration) error {
	if took := time.Since(asked); took >= ttl {
		return Failed(fmt.Errorf("the response took %v, and the lease is only %v: too late to rely on it", took.Round(time.Millisecond), ttl))
	}
	return nil
}
