package reported_test

import (
	"context"
	"errors"
	"math"
	"net"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"

	"github.com/lockcheck/lockcheck/locktest"
)

// etcdSession uses etcd's concurrency.Mutex as its documentation shows: a session for each
// grant, a fencing token, and a notice of the loss.
//
// Broken: Lock can return success although the lease of the session has ended.
// Shows when: the client is frozen before it receives the answer. docs/findings.md has more.
type etcdSession struct {
	client *clientv3.Client
	ttl    int // seconds
	held   map[string]etcdGrant
}

type etcdGrant struct {
	session *concurrency.Session
	mutex   *concurrency.Mutex
}

func dialEtcd(env locktest.Env) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints:   env.URLs,
		DialTimeout: 5 * time.Second,
		DialOptions: []grpc.DialOption{grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			return env.Dial(ctx, "tcp", addr)
		})},
	})
}

func newEtcdSession(_ context.Context, env locktest.Env) (locktest.Lock, error) {
	c, err := dialEtcd(env)
	return &etcdSession{c, int(math.Ceil(env.TTL.Seconds())), map[string]etcdGrant{}}, err
}

func (l *etcdSession) Acquire(ctx context.Context, key string, wait time.Duration) error {
	s, err := concurrency.NewSession(l.client, concurrency.WithTTL(l.ttl))
	if err != nil {
		return err
	}
	m := concurrency.NewMutex(s, key)
	if wait == 0 {
		err = m.TryLock(ctx)
	} else {
		waiting, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		err = m.Lock(waiting)
	}
	if err == nil {
		l.held[key] = etcdGrant{s, m}
		return nil
	}
	closed := s.Close() // this also gives up the place in the queue
	if closed == nil && (errors.Is(err, concurrency.ErrLocked) || errors.Is(err, context.DeadlineExceeded)) {
		return locktest.ErrBusy
	}
	return errors.Join(err, closed)
}

func (l *etcdSession) Release(ctx context.Context, key string) error {
	h := l.held[key]
	select {
	case <-h.session.Done():
		return locktest.ErrNotHeld
	default:
		return errors.Join(h.mutex.Unlock(ctx), h.session.Close())
	}
}

func (l *etcdSession) Token(key string) int64 { return l.held[key].mutex.Header().Revision }

func (l *etcdSession) Lost(key string) <-chan struct{} { return l.held[key].session.Done() }

func (l *etcdSession) Close() error { return l.client.Close() }
