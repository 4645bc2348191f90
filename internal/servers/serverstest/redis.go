package serverstest

import (
	"testing"

	goredis "github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
)

// Redises returns a primary and, before it, its replica, so that the list is
// not in starting order.
func Redises() []backends.Server {
	return []backends.Server{
		{Name: "redis-2", Software: "redis", Options: map[string]string{"replicaof": "redis-1"}},
		{Name: "redis-1", Software: "redis", Options: map[string]string{"repl-diskless-sync": "no"}},
	}
}

// RedisPut returns a function that stores a key.
func RedisPut(t *testing.T) func(url string) error {
	return func(url string) error {
		return RedisClient(t, url).Set(t.Context(), "k", "v", 0).Err()
	}
}

// RedisGet returns a function that looks for the key of RedisPut.
func RedisGet(t *testing.T) func(url string) (bool, error) {
	return func(url string) (bool, error) {
		n, err := RedisClient(t, url).Exists(t.Context(), "k").Result()
		return n == 1, err
	}
}

// RedisClient returns a client for the duration of the test.
func RedisClient(t *testing.T, url string) *goredis.Client {
	t.Helper()
	o, err := goredis.ParseURL(url)
	if err != nil {
		t.Fatal(err)
	}
	c := goredis.NewClient(o)
	t.Cleanup(func() { c.Close() })
	return c
}
