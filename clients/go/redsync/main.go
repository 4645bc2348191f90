// Command redsync tests github.com/go-redsync/redsync, Redlock in Go, on one or more
// Redis servers. With -until, it writes only before the deadline that the library
// offers. With -client-retries, go-redis repeats commands, as it does by default.
// With -shuffle, a Mutex asks the servers in a random order, and returns once a majority has answered.
// The other flags use the library in ways that were reported to break the lock.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"time"

	"github.com/go-redsync/redsync/v4"
	redsyncredis "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	until := flag.Bool("until", false, "write only before the lock's deadline")
	retries := flag.Bool("client-retries", false, "let go-redis repeat a command that got no answer")
	constant := flag.Bool("constant-value", false, "give all attempts of all clients the same value (WithGenValueFunc)")
	recreate := flag.Bool("setnx-on-extend", false, "extend a lock that has ended by setting it again (WithSetNXOnExtend)")
	shuffle := flag.Bool("shuffle", false, "shuffle the servers, and wait only for a majority (WithShufflePools, WithFailFast)")
	flag.Parse()
	name, use := "redsync", []redsync.Option{}
	if *constant {
		name += " -constant-value"
		use = append(use, redsync.WithGenValueFunc(func() (string, error) { return "locked", nil }))
	}
	if *recreate {
		name += " -setnx-on-extend"
		use = append(use, redsync.WithSetNXOnExtend())
	}
	if *shuffle {
		use = append(use, redsync.WithShufflePools(true), redsync.WithFailFast(true))
	}
	a := adapter.Adapter{
		Name: name, Module: "github.com/go-redsync/redsync/v4",
		Capabilities: []string{"wait", "lease", "cancel", "block", "confirms"},
		Open: func(ctx context.Context, c adapter.Config) (adapter.Lock, error) {
			return open(c, *until, *retries, use)
		},
	}
	if *until {
		a.Capabilities = append(a.Capabilities, "deadline")
	}
	adapter.Main(a)
}

// delay is the time between two tries of one acquire.
const delay = 20 * time.Millisecond

// lock is one goroutine. It has its own Mutexes, because a Mutex is not safe for concurrent use.
type lock struct {
	rs          *redsync.Redsync
	ttl         time.Duration
	useDeadline bool
	options     []redsync.Option
	mutexes     adapter.Handles[*redsync.Mutex]
	beforeRetry func() // of the open acquire
}

func open(c adapter.Config, until, retries bool, use []redsync.Option) (adapter.Lock, error) {
	var pools []redsyncredis.Pool
	for _, url := range c.URLs {
		o, err := redis.ParseURL(url)
		if err != nil {
			return nil, err
		}
		o.ContextTimeoutEnabled = true // else go-redis ignores deadlines
		if !retries {
			o.MaxRetries = -1 // a retried SET NX may find its own key
		}
		pools = append(pools, goredis.NewPool(redis.NewClient(o)))
	}
	return &lock{rs: redsync.New(pools...), ttl: c.TTL, useDeadline: until, options: use}, nil
}

func (l *lock) Actor(string) adapter.Lock {
	return &lock{rs: l.rs, ttl: l.ttl, useDeadline: l.useDeadline, options: l.options}
}

// mutex returns the Mutex that the goroutine has used for a key, or a new one.
func (l *lock) mutex(key string) *redsync.Mutex {
	if m, used := l.mutexes.Latest(key); used {
		return m
	}
	return l.rs.NewMutex(key, append([]redsync.Option{
		redsync.WithExpiry(l.ttl),
		redsync.WithTimeoutFactor(0.25), // 5 % of a short lease is too little for a busy machine
		redsync.WithTries(math.MaxInt32),
		redsync.WithRetryDelayFunc(func(int) time.Duration {
			l.beforeRetry()
			return delay
		}),
	}, l.options...)...)
}

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	asked := time.Now()
	m := l.mutex(key)
	err := l.take(ctx, m, wait)
	var taken *redsync.ErrTaken
	if errors.As(err, &taken) {
		return adapter.Grant{}, fmt.Errorf("%w: %w", adapter.ErrBusy, err)
	}
	if err != nil {
		return adapter.Grant{}, err
	}
	l.mutexes.Put(key, m)
	return l.grant(m, asked), nil
}

// take ends a wait between two tries, because the outcome of a try that is cut short is unknown.
func (l *lock) take(ctx context.Context, m *redsync.Mutex, wait time.Duration) error {
	if wait == 0 {
		return m.TryLockContext(ctx)
	}
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	asked := time.Now()
	l.beforeRetry = func() {
		if time.Since(asked) >= wait {
			giveUp()
		}
	}
	if err := m.LockContext(waiting); err == nil || ctx.Err() != nil {
		return err
	}
	return m.TryLockContext(ctx) // LockContext does not say whether the servers refused or failed
}

// grant returns the lease of the successful try, less the library's allowance for clock
// drift.
func (l *lock) grant(m *redsync.Mutex, asked time.Time) adapter.Grant {
	g := adapter.Grant{Lease: m.Until().Sub(asked)}
	if l.useDeadline {
		g.Until = m.Until()
	}
	return g
}

func (l *lock) Renew(ctx context.Context, key string) (adapter.Grant, error) {
	m, held := l.mutexes.Held(key)
	if !held {
		return adapter.Grant{}, adapter.ErrNotHeld
	}
	asked := time.Now()
	ok, err := m.ExtendContext(ctx)
	if ok {
		return l.grant(m, asked), nil
	}
	return adapter.Grant{}, notHeldError(err)
}

func (l *lock) Release(ctx context.Context, key string) error {
	m, used := l.mutexes.Release(key)
	if !used {
		return adapter.ErrNotHeld
	}
	if ok, err := m.UnlockContext(ctx); !ok {
		return notHeldError(err)
	}
	return nil
}

// Check compares the deadline with the clock, as redsync recommends before each use.
func (l *lock) Check(key string) bool {
	m, held := l.mutexes.Held(key)
	return held && time.Now().Before(m.Until())
}

// notHeldError wraps err in ErrNotHeld if a majority of servers refused. It returns err
// unchanged if they could not be reached.
func notHeldError(err error) error {
	var taken *redsync.ErrTaken
	if errors.As(err, &taken) || errors.Is(err, redsync.ErrLockAlreadyExpired) {
		return fmt.Errorf("%w: %w", adapter.ErrNotHeld, err)
	}
	return err
}
