// Command etcdrw tests the RWMutex of go.etcd.io/etcd/client/v3/experimental/recipes. Each
// acquire has its own session, and the actors of a process share one client.
package main

import (
	"context"
	"errors"
	"math"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	adapter.Main(adapter.Adapter{
		Name: "etcd-rwmutex", Module: "go.etcd.io/etcd/client/v3",
		Capabilities: []string{"wait", "lease", "lost", "keepalive", "block"},
		Open: func(_ context.Context, c adapter.Config) (adapter.Lock, error) {
			client, err := clientv3.New(clientv3.Config{Endpoints: c.URLs, DialTimeout: 5 * time.Second})
			return &lock{client: client, ttl: int(math.Ceil(c.TTL.Seconds()))}, err
		},
	})
}

type lock struct {
	client *clientv3.Client
	ttl    int // seconds
	grants adapter.Handles[held]
}

type held struct {
	session *concurrency.Session
	limits  *limits
	unlock  func() error
}

func (l *lock) Actor(string) adapter.Lock { return &lock{client: l.client, ttl: l.ttl} }

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	return l.take(ctx, key, wait, (*recipe.RWMutex).Lock, (*recipe.RWMutex).Unlock)
}

func (l *lock) AcquireShared(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	return l.take(ctx, key, wait, (*recipe.RWMutex).RLock, (*recipe.RWMutex).RUnlock)
}

func (l *lock) take(ctx context.Context, key string, wait time.Duration, lock, unlock func(*recipe.RWMutex) error) (adapter.Grant, error) {
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	limits := &limits{l.client.KV, l.client.Watcher, ctx, waiting}
	lease, err := l.client.Grant(ctx, int64(l.ttl))
	if err != nil {
		return adapter.Grant{}, err
	}
	client := clientv3.NewCtxClient(context.Background())
	client.KV, client.Watcher, client.Lease = limits, limits, l.client.Lease
	s, err := concurrency.NewSession(client, concurrency.WithTTL(l.ttl), concurrency.WithLease(lease.ID))
	if err != nil {
		return adapter.Grant{}, err
	}
	m := recipe.NewRWMutex(s, key)
	if err := lock(m); err != nil {
		// A failed attempt may leave its key in etcd, where it blocks others. Closing the session deletes it.
		closed := s.Close()
		if closed == nil && errors.Is(err, recipe.ErrNoWatcher) {
			return adapter.Grant{}, adapter.ErrBusy
		}
		return adapter.Grant{}, errors.Join(err, closed)
	}
	l.grants.Put(key, held{s, limits, func() error { return unlock(m) }})
	g := adapter.Grant{Lost: s.Done()}
	if wait == 0 { // the library does not say how much of the lease is left after a wait
		g.Lease = time.Duration(l.ttl) * time.Second
	}
	return g, nil
}

func (l *lock) Release(ctx context.Context, key string) error {
	_, first := l.grants.Held(key)
	h, used := l.grants.Release(key)
	if !used || first && h.session.Ctx().Err() != nil {
		return adapter.ErrNotHeld
	}
	h.limits.operation = ctx
	if !first { // the recipe does not refuse a second release, but the session has ended
		return errors.Join(adapter.ErrNotHeld, h.unlock())
	}
	return errors.Join(h.unlock(), h.session.Close())
}

// limits gives the recipe the time limits that it lacks: it takes no context, and cannot give up.
type limits struct {
	clientv3.KV
	clientv3.Watcher
	operation, waiting context.Context
}

func (l *limits) Txn(context.Context) clientv3.Txn { return l.KV.Txn(l.operation) }

func (l *limits) Get(_ context.Context, key string, o ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	return l.KV.Get(l.operation, key, o...)
}

func (l *limits) Delete(_ context.Context, key string, o ...clientv3.OpOption) (*clientv3.DeleteResponse, error) {
	return l.KV.Delete(l.operation, key, o...)
}

// Watch returns nil once the wait is over. The recipe then fails with ErrNoWatcher.
func (l *limits) Watch(_ context.Context, key string, o ...clientv3.OpOption) clientv3.WatchChan {
	if l.waiting.Err() != nil {
		return nil
	}
	return l.Watcher.Watch(l.waiting, key, o...)
}
