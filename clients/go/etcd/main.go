// Command etcd tests the mutex of go.etcd.io/etcd/client/v3/concurrency. With
// -retry-unlock, the next check repeats an Unlock that got no answer. With -one-session,
// all mutexes of a goroutine share its session. The two together were reported to break the
// lock.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	one := flag.Bool("one-session", false, "use one session for all mutexes of a goroutine")
	retry := flag.Bool("retry-unlock", false, "repeat an Unlock that got no answer, at the next check")
	flag.Parse()
	name := "etcd-concurrency"
	if *one {
		name += " -one-session"
	}
	if *retry {
		name += " -retry-unlock"
	}
	adapter.Main(adapter.Adapter{
		Name: name, Module: "go.etcd.io/etcd/client/v3",
		Capabilities: []string{"wait", "token", "lease", "lost", "keepalive", "cancel", "block"},
		Open: func(ctx context.Context, c adapter.Config) (adapter.Lock, error) {
			return open(c, *one, *retry)
		},
	})
}

// lock is one goroutine. It has its own sessions, because mutexes of one session do not exclude each other.
type lock struct {
	client *clientv3.Client
	ttl    int // seconds
	grants adapter.Handles[*held]

	oneSession    bool                          // all mutexes share a session
	shared        *concurrency.Session          // nil until it is needed
	retryUnlock   bool                          // repeat the Unlocks in failedUnlocks
	failedUnlocks map[string]*concurrency.Mutex // by key: mutexes whose Unlock got no answer
}

type held struct {
	session *concurrency.Session
	mutex   *concurrency.Mutex
}

func open(c adapter.Config, one, retry bool) (adapter.Lock, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: c.URLs, DialTimeout: 5 * time.Second})
	if err != nil {
		return nil, err
	}
	return &lock{client: client, ttl: int(math.Ceil(c.TTL.Seconds())), oneSession: one, retryUnlock: retry}, nil
}

func (l *lock) Actor(string) adapter.Lock {
	return &lock{
		client: l.client, ttl: l.ttl,
		oneSession: l.oneSession, retryUnlock: l.retryUnlock, failedUnlocks: map[string]*concurrency.Mutex{},
	}
}

// session returns a new session, or the one that all mutexes share.
func (l *lock) session() (*concurrency.Session, error) {
	if l.shared != nil && lives(l.shared) {
		return l.shared, nil
	}
	s, err := concurrency.NewSession(l.client, concurrency.WithTTL(l.ttl))
	if l.oneSession {
		l.shared = s
	}
	return s, err
}

// closeSession closes a session, unless others use it.
func (l *lock) closeSession(s *concurrency.Session) error {
	if l.oneSession {
		return nil
	}
	return s.Close()
}

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	s, err := l.session()
	if err != nil {
		return adapter.Grant{}, err
	}
	h, used := l.grants.Latest(key)
	if !used || h.session != s {
		h = &held{s, concurrency.NewMutex(s, key)}
	}
	switch wait {
	case 0:
		err = h.mutex.TryLock(ctx)
	case adapter.Forever:
		err = h.mutex.Lock(ctx)
	default:
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		err = h.mutex.Lock(ctx)
	}
	if err != nil {
		// Closing the session also gives up the place in the queue, so the lock is
		// certainly not granted later.
		closed := l.closeSession(s)
		if closed == nil && (errors.Is(err, concurrency.ErrLocked) || errors.Is(err, context.DeadlineExceeded)) {
			return adapter.Grant{}, fmt.Errorf("%w: %w", adapter.ErrBusy, err)
		}
		return adapter.Grant{}, errors.Join(err, closed)
	}
	l.grants.Put(key, h)
	// The token is a revision at which this client owned the lock. The library renews the
	// lease by itself. It does not say how much of the lease is left after a wait.
	g := adapter.Grant{Token: h.mutex.Header().Revision, Lost: s.Done()}
	if wait == 0 {
		g.Lease = time.Duration(l.ttl) * time.Second
	}
	return g, nil
}

func (l *lock) Release(ctx context.Context, key string) error {
	_, first := l.grants.Held(key)
	h, used := l.grants.Release(key)
	if !used || first && !lives(h.session) {
		return adapter.ErrNotHeld
	}
	err := h.mutex.Unlock(ctx)
	if err != nil && strings.Contains(err.Error(), "already been released") { // older versions lack ErrLockReleased
		return fmt.Errorf("%w: %w", adapter.ErrNotHeld, err)
	}
	if !first {
		return err
	}
	if err != nil && l.retryUnlock {
		l.failedUnlocks[key] = h.mutex
		return err
	}
	return errors.Join(err, l.closeSession(h.session))
}

func (l *lock) Check(key string) bool {
	if m := l.failedUnlocks[key]; m != nil {
		delete(l.failedUnlocks, key)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = m.Unlock(ctx)
	}
	h, held := l.grants.Held(key)
	return held && lives(h.session)
}

func lives(s *concurrency.Session) bool {
	select {
	case <-s.Done():
		return false
	default:
		return true
	}
}
