package locktest_test

import (
	"context"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest/logging"
	"github.com/lockcheck/lockcheck/locktest"
)

// pooledLock is a redisLock whose actors share one connection pool.
type pooledLock struct{ *redisLock }

func newPooledLock(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	l, err := newRedisLock(ctx, env)
	if err != nil {
		return nil, err
	}
	return pooledLock{l.(*redisLock)}, nil
}

func (p pooledLock) Actor(string) locktest.Lock {
	return &redisLock{p.rdb, p.ttl, map[string]string{}}
}

// An actor's goroutine must end with its client, or virtual time would never stop.
func TestSimulateWithActors(t *testing.T) {
	serverstest.Long(t)
	logging.Disable() // broken connections are the point
	locktest.Simulate(t, locktest.Config{Lock: newPooledLock, Servers: locktest.Redis, TTL: 10 * time.Second})
}
