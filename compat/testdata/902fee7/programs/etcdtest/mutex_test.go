package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/lockcheck/lockcheck/locktest"
	"github.com/lockcheck/lockcheck/locktest/etcdtest"
)

// mutexLock is the mutex of etcd's client library, as most people use it.
type mutexLock struct {
	client *clientv3.Client
	ttl    int // seconds
	held   map[string]mutexHold
}

type mutexHold struct {
	session *concurrency.Session
	mutex   *concurrency.Mutex
}

func newMutexLock(_ context.Context, env locktest.Env) (locktest.Lock, error) {
	c, err := clientv3.New(etcdtest.ClientConfig(env))
	return &mutexLock{c, int(math.Ceil(env.TTL.Seconds())), map[string]mutexHold{}}, err
}

func (l *mutexLock) Acquire(ctx context.Context, key string, wait time.Duration) error {
	s, err := concurrency.NewSession(l.client, concurrency.WithTTL(l.ttl))
	if err != nil {
		return err
	}
	m := concurrency.NewMutex(s, key)
	if wait == 0 {
		err = m.TryLock(ctx)
	} else {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		err = m.Lock(ctx)
	}
	if err == nil {
		l.held[key] = mutexHold{s, m}
		return nil
	}
	closed := s.Close() // closing the session also gives up the place in the queue
	if closed == nil && errors.Is(err, concurrency.ErrLocked) {
		return fmt.Errorf("%w: %w", locktest.ErrBusy, err)
	}
	return errors.Join(err, closed)
}

func (l *mutexLock) Release(ctx context.Context, key string) error {
	h := l.held[key]
	select {
	case <-h.session.Done():
		return locktest.ErrNotHeld
	default:
		return errors.Join(h.mutex.Unlock(ctx), h.session.Close())
	}
}

// Token returns the etcd revision at which the lock was granted.
func (l *mutexLock) Token(key string) int64 { return l.held[key].mutex.Header().Revision }

func (l *mutexLock) Lost(key string) <-chan struct{} { return l.held[key].session.Done() }

func (l *mutexLock) Close() error { return l.client.Close() }
