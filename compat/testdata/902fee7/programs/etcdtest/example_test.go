package etcdtest_test

import (
	"context"
	"errors"
	"math"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/lockcheck/lockcheck/locktest"
	"github.com/lockcheck/lockcheck/locktest/etcdtest"
)

// A lock on etcd. Its grants carry fencing tokens, and it gives up by its own clock when its
// lease may have ended.
func Example() {
	// A test receives it:
	var t *testing.T

	locktest.Run(t, locktest.Config{Lock: newEtcdLock, Servers: etcdtest.Servers})
}

type etcdLock struct {
	client *clientv3.Client
	ttl    int64 // seconds
	held   map[string]etcdGrant
}

type etcdGrant struct {
	lease clientv3.LeaseID
	token int64
	lost  context.Context // ends when the lease may have ended
	end   context.CancelFunc
}

func newEtcdLock(_ context.Context, env locktest.Env) (locktest.Lock, error) {
	c, err := clientv3.New(etcdtest.ClientConfig(env))
	return &etcdLock{c, int64(math.Ceil(env.TTL.Seconds())), map[string]etcdGrant{}}, err
}

func (l *etcdLock) Acquire(ctx context.Context, key string, _ time.Duration) error {
	end := time.Now().Add(time.Duration(l.ttl) * time.Second)
	lease, err := l.client.Grant(ctx, l.ttl)
	if err != nil {
		return locktest.Failed(err) // a lease alone locks nothing
	}
	r, err := l.client.Txn(ctx).
		If(clientv3.Compare(clientv3.CreateRevision(key), "=", 0)).
		Then(clientv3.OpPut(key, "", clientv3.WithLease(lease.ID))).
		Commit()
	if err != nil {
		return err // outcome unknown
	}
	if !r.Succeeded {
		return locktest.ErrBusy
	}
	lost, cancel := context.WithDeadline(context.Background(), end)
	if lost.Err() != nil {
		cancel()
		return errors.New("the answer came after the lease had ended")
	}
	l.held[key] = etcdGrant{lease.ID, r.Header.Revision, lost, cancel}
	return nil
}

func (l *etcdLock) Release(ctx context.Context, key string) error {
	l.held[key].end()
	_, err := l.client.Revoke(ctx, l.held[key].lease) // deletes the key if it still has this lease
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return locktest.ErrNotHeld
	}
	return err
}

func (l *etcdLock) Token(key string) int64 { return l.held[key].token }

func (l *etcdLock) Lost(key string) <-chan struct{} { return l.held[key].lost.Done() }

func (l *etcdLock) Close() error {
	for _, g := range l.held {
		g.end()
	}
	return l.client.Close()
}
