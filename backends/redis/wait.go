package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
	"github.com/redis/go-redis/v9"
)

func init() { catalog.Register("redis-wait", openWait, nil) }

func openWait(ctx context.Context, c backends.Config) (backends.Client, error) {
	s, err := dialPrimary(c)
	if err != nil {
		return nil, err
	}
	return newClient(ctx, s, &confirmed{s, min(max(c.TTL/4, minConfirm), maxConfirm)}, c)
}

// Time limits for a replica to receive the key: a quarter of the lease, within
// these bounds.
const (
	minConfirm = 50 * time.Millisecond
	maxConfirm = time.Second
)

// confirmed is a server whose replica must receive a key before the key counts as set.
// Deletions and extensions need no confirmation. If a failover loses one, the lock is
// held for too long or too short a time.
type confirmed struct {
	*Server
	limit time.Duration
}

var errUnconfirmed = errors.New("no replica has confirmed the key")

// Set deletes the key again and returns a failure if the replica does not confirm the
// key in time. If the primary dies at that moment, its replica may still have the key.
// Then nobody holds the lock until the key expires.
func (s *confirmed) Set(ctx context.Context, key, value string, ttl time.Duration) (bool, error) {
	set, acknowledged, err := s.setAndWait(ctx, key, value, ttl)
	if err != nil || !set || acknowledged > 0 {
		return set, err
	}
	if _, err := s.Delete(ctx, key, value); err != nil {
		return false, fmt.Errorf("%w, and deleting the key also failed: %v", errUnconfirmed, err)
	}
	return false, backends.Failed(fmt.Errorf("%w within %v: it was deleted", errUnconfirmed, s.limit))
}

// setAndWait uses one connection, since WAIT covers only the writes of the same
// connection.
func (s *confirmed) setAndWait(ctx context.Context, key, value string, ttl time.Duration) (set bool, acknowledged int64, err error) {
	c := s.rdb.(*redis.Client).Conn()
	defer c.Close()
	if set, err = c.SetNX(ctx, key, value, ttl).Result(); err != nil || !set {
		return set, 0, Outcome(err)
	}
	acknowledged, err = c.Wait(ctx, 1, s.limit).Result()
	if err != nil {
		return true, 0, fmt.Errorf("the key is set, but WAIT failed: %v", err) // not wrapped: the operation may have had an effect
	}
	return true, acknowledged, nil
}
