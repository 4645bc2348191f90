package locktest

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
)

// traits returns the traits that the configuration and the lock declare.
func traits(c Config, l Lock) []string {
	var all []string
	for trait, has := range map[string]bool{
		backends.Lease:     !c.NoLease,
		backends.Token:     is[Tokener](l),
		backends.KeepAlive: c.KeepAlive,
		backends.Exits:     c.Exits,
		backends.Reentrant: c.Reentrant,
		backends.Durable:   c.Durable,
	} {
		if has {
			all = append(all, trait)
		}
	}
	return all
}

func is[T any](l Lock) bool {
	_, ok := l.(T)
	return ok
}

// adapter adapts a Lock to the client protocol. It is a [client.Wrapper].
type adapter struct {
	Lock
	config Config
	ttl    time.Duration // lease of a grant if the lock does not state it; 0 for none
	closed bool
}

// adapt returns a client with the abilities of the lock, or says why they contradict c.
func adapt(c Config, l Lock, ttl time.Duration) (backends.Client, error) {
	switch {
	case c.Permits > 0 && is[SharedLocker](l):
		return nil, fmt.Errorf("Config.Permits is set, but %T has the method AcquireShared: a lock is a semaphore or a read-write lock, not both", l)
	case c.ReleasesOnClose && !is[io.Closer](l):
		return nil, fmt.Errorf("Config.ReleasesOnClose is set, but %T has no method Close() error", l)
	case c.NoLease:
		ttl = 0
	}
	return &adapter{Lock: l, config: c, ttl: ttl}, nil
}

func (a *adapter) Has(capability string) bool {
	return map[string]bool{
		client.CanRenew:    is[Renewer](a.Lock),
		client.CanCheck:    is[Checker](a.Lock),
		client.CanNotify:   is[Notifier](a.Lock),
		client.CanActors:   is[MultiActor](a.Lock),
		client.CanShare:    is[SharedLocker](a.Lock),
		client.CanCount:    a.config.Permits > 0,
		client.CanShutDown: a.config.ReleasesOnClose,
	}[capability]
}

// Actor panics if the actor's Lock lacks an ability that was declared for all.
func (a *adapter) Actor(name string) backends.Client {
	l := a.Lock.(MultiActor).Actor(name)
	if l == nil || lacks[Renewer](l, a.Lock) || lacks[Checker](l, a.Lock) || lacks[Notifier](l, a.Lock) ||
		lacks[Tokener](l, a.Lock) || lacks[Leaser](l, a.Lock) || lacks[SharedLocker](l, a.Lock) {
		panic(fmt.Sprintf("locktest: the method Actor of %T returned %T, which lacks some of its methods", a.Lock, l))
	}
	return &adapter{Lock: l, config: a.config, ttl: a.ttl}
}

func lacks[T any](actor, parent Lock) bool { return is[T](parent) && !is[T](actor) }

func (a *adapter) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	return a.poll(ctx, key, wait, a.Lock.Acquire)
}

func (a *adapter) AcquireShared(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	return a.poll(ctx, key, wait, a.Lock.(SharedLocker).AcquireShared)
}

func (a *adapter) poll(ctx context.Context, key string, wait time.Duration, acquire func(context.Context, string, time.Duration) error) (backends.Grant, error) {
	end := time.Now().Add(wait)
	return backends.Poll(ctx, wait, func(ctx context.Context) (backends.Grant, error) {
		if err := acquire(ctx, key, max(time.Until(end), 0)); err != nil {
			return backends.Grant{}, err
		}
		return a.grant(key), nil
	})
}

func (a *adapter) Renew(ctx context.Context, key string) (backends.Grant, error) {
	if err := a.Lock.(Renewer).Renew(ctx, key); err != nil {
		return backends.Grant{}, err
	}
	return a.grant(key), nil
}

func (a *adapter) grant(key string) backends.Grant {
	g := backends.Grant{TTL: a.ttl}
	if l, ok := a.Lock.(Leaser); ok {
		g.TTL = l.Lease(key)
	}
	if t, ok := a.Lock.(Tokener); ok {
		token := t.Token(key)
		g.Token = &token
	}
	return g
}

func (a *adapter) Check(ctx context.Context, key string) (bool, error) {
	return a.Lock.(Checker).Check(ctx, key)
}

func (a *adapter) Lost(key string) <-chan struct{} { return a.Lock.(Notifier).Lost(key) }

func (a *adapter) Permits() int { return a.config.Permits }

func (a *adapter) ReleaseAll(context.Context) error { return a.Close() }

// Close closes the lock, unless ReleaseAll has done so.
func (a *adapter) Close() error {
	c, ok := a.Lock.(io.Closer)
	if !ok || a.closed {
		return nil
	}
	a.closed = true
	return c.Close()
}
