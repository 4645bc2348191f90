// Command goredis tests our own lock with github.com/redis/go-redis: SetNX, and a
// script that compares and deletes. It keeps the library's default options, which retry
// a command without an answer up to three times.
package main

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	adapter.Main(adapter.Adapter{
		Name: "go-redis-setnx", Module: "github.com/redis/go-redis/v9",
		Capabilities: []string{"lease", "cancel", "confirms"},
		Open:         open,
	})
}

type lock struct {
	rdb    *redis.Client
	ttl    time.Duration
	values adapter.Handles[string]
}

func open(ctx context.Context, c adapter.Config) (adapter.Lock, error) {
	o, err := redis.ParseURL(c.URLs[0])
	if err != nil {
		return nil, err
	}
	rdb := redis.NewClient(o)
	return &lock{rdb: rdb, ttl: c.TTL}, rdb.Ping(ctx).Err()
}

func (l *lock) Actor(string) adapter.Lock { return &lock{rdb: l.rdb, ttl: l.ttl} }

// Acquire trusts the library: false means that the key existed.
func (l *lock) Acquire(ctx context.Context, key string, _ time.Duration) (adapter.Grant, error) {
	value := rand.Text()
	set, err := l.rdb.SetNX(ctx, key, value, l.ttl).Result()
	switch {
	case err != nil:
		return adapter.Grant{}, err
	case !set:
		return adapter.Grant{}, adapter.ErrBusy
	}
	l.values.Put(key, value)
	return adapter.Grant{Lease: l.ttl}, nil
}

var compareDelete = redis.NewScript(`if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) end return 0`)

func (l *lock) Release(ctx context.Context, key string) error {
	value, _ := l.values.Release(key)
	n, err := compareDelete.Run(ctx, l.rdb, []string{key}, value).Int()
	if err == nil && n == 0 {
		return adapter.ErrNotHeld
	}
	return err
}
