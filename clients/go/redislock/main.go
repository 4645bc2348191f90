// Command redislock tests github.com/bsm/redislock. If there are several servers, each
// acquire uses the current primary, as a client that asks Sentinel does. With -exponential,
// the pauses of a waiter grow.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"time"

	"github.com/bsm/redislock"
	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

var exponential = flag.Bool("exponential", false, "wait with ExponentialBackoff in place of LinearBackoff")

func main() {
	flag.Parse()
	adapter.Main(adapter.Adapter{
		Name: "redislock", Module: "github.com/bsm/redislock",
		Capabilities: []string{"wait", "lease", "cancel", "confirms"},
		Open:         open,
	})
}

// delay is the time between two tries of one acquire.
const delay = 10 * time.Millisecond

// limited ends a strategy's retries at a time. A deadline of the context could end a try, whose outcome is then unknown.
type limited struct {
	strategy redislock.RetryStrategy
	end      time.Time
}

func (l limited) NextBackoff() time.Duration {
	return min(l.strategy.NextBackoff(), time.Until(l.end))
}

type server struct {
	*redis.Client
	locker *redislock.Client
}

// lock is one goroutine. All share the servers' clients.
type lock struct {
	servers []server
	ttl     time.Duration
	locks   adapter.Handles[*redislock.Lock]
}

func open(_ context.Context, c adapter.Config) (adapter.Lock, error) {
	l := &lock{ttl: c.TTL}
	for _, url := range c.URLs {
		o, err := redis.ParseURL(url)
		if err != nil {
			return nil, err
		}
		o.ContextTimeoutEnabled = true // else go-redis ignores deadlines
		client := redis.NewClient(o)
		l.servers = append(l.servers, server{client, redislock.New(client)})
	}
	return l, nil
}

func (l *lock) Actor(string) adapter.Lock { return &lock{servers: l.servers, ttl: l.ttl} }

// primary returns the first server that says that it is the primary.
func (l *lock) primary(ctx context.Context) (server, error) {
	var errs []error
	for _, s := range l.servers {
		role, err := s.Do(ctx, "role").Slice()
		if err == nil && len(role) > 0 && role[0] == "master" {
			return s, nil
		}
		errs = append(errs, err)
	}
	return server{}, fmt.Errorf("no server is a primary: %w", errors.Join(errs...))
}

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	primary := l.servers[0] // a single server needs no extra round trip for its role
	if len(l.servers) > 1 {
		var err error
		if primary, err = l.primary(ctx); err != nil {
			return adapter.Grant{}, fmt.Errorf("%w: %w", adapter.ErrBusy, err) // no request was sent
		}
	}
	retry := limited{redislock.LinearBackoff(delay), time.Now().Add(wait)}
	if *exponential {
		retry.strategy = redislock.ExponentialBackoff(delay, 10*delay)
	}
	held, err := primary.locker.Obtain(ctx, key, l.ttl, &redislock.Options{RetryStrategy: retry})
	if errors.Is(err, redislock.ErrNotObtained) {
		return adapter.Grant{}, fmt.Errorf("%w: %w", adapter.ErrBusy, err)
	}
	if err != nil {
		return adapter.Grant{}, err
	}
	l.locks.Put(key, held)
	return adapter.Grant{Lease: l.ttl}, nil
}

func (l *lock) Renew(ctx context.Context, key string) (adapter.Grant, error) {
	held, used := l.locks.Latest(key)
	if !used {
		return adapter.Grant{}, adapter.ErrNotHeld
	}
	err := held.Refresh(ctx, l.ttl, nil)
	if errors.Is(err, redislock.ErrNotObtained) {
		return adapter.Grant{}, fmt.Errorf("%w: %w", adapter.ErrNotHeld, err)
	}
	return adapter.Grant{Lease: l.ttl}, err
}

func (l *lock) Release(ctx context.Context, key string) error {
	held, used := l.locks.Release(key)
	if !used {
		return adapter.ErrNotHeld
	}
	err := held.Release(ctx)
	if errors.Is(err, redislock.ErrLockNotHeld) {
		return fmt.Errorf("%w: %w", adapter.ErrNotHeld, err)
	}
	return err
}
