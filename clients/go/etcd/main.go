// Command etcd tests the mutex of go.etcd.io/etcd/client/v3/concurrency. With
// -retry-unlock, the next check repeats an Unlock that got no answer. With -one-session,
// all mutexes of a client share its session. The two together were reported to break the
// lock.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	one := flag.Bool("one-session", false, "use one session for all mutexes")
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
		Capabilities: []string{"wait", "token", "lease", "lost", "keepalive"},
		Open: func(ctx context.Context, c adapter.Config) (adapter.Lock, error) {
			return open(c, *one, *retry)
		},
	})
}

type lock struct {
	client *clientv3.Client
	ttl    int // seconds
	held   map[string]*held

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
	return &lock{
		client: client, ttl: int(math.Ceil(c.TTL.Seconds())), held: map[string]*held{},
		oneSession: one, retryUnlock: retry, failedUnlocks: map[string]*concurrency.Mutex{},
	}, nil
}

// session returns a new session, or the one that all mutexes share.
func (l *lock) session() (*concurrency.Session, error) {
	if l.shared != nil {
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
	h := &held{s, concurrency.NewMutex(s, key)}
	if wait == 0 {
		err = h.mutex.TryLock(ctx)
	} else {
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
	l.held[key] = h
	// The token is a revision at which this client owned the lock. The library renews the
	// lease by itself. It does not say how much of the lease is left after a wait.
	g := adapter.Grant{Token: h.mutex.Header().Revision, Lost: s.Done()}
	if wait == 0 {
		g.Lease = time.Duration(l.ttl) * time.Second
	}
	return g, nil
}

func (l *lock) Release(ctx context.Context, key string) error {
	if !l.holds(key) {
		delete(l.held, key)
		return adapter.ErrNotHeld
	}
	h := l.held[key]
	delete(l.held, key)
	err := h.mutex.Unlock(ctx)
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
	return l.holds(key)
}

func (l *lock) holds(key string) bool {
	h := l.held[key]
	if h == nil {
		return false
	}
	select {
	case <-h.session.Done():
		return false
	default:
		return true
	}
}
