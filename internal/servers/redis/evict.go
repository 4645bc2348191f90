package redis

import (
	"context"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// LimitMemory implements [servers.Evicter].
func (r *redis) LimitMemory(ctx context.Context) (evicted int64, err error) {
	err = withConn(ctx, r.address(), func(c conn) (err error) {
		evicted, err = r.evict(ctx, c)
		return err
	})
	return evicted, err
}

// spare is the memory left for new keys, in bytes.
const spare = 64 << 10

func (r *redis) evict(ctx context.Context, c conn) (int64, error) {
	before, err := c.info("stats", "evicted_keys")
	if err != nil {
		return 0, err
	}
	if err := c.do("CONFIG", "SET", "maxmemory-policy", "allkeys-random"); err != nil {
		return 0, err
	}
	if err := c.do("CONFIG", "SET", "maxmemory", "1"); err != nil {
		return 0, err
	}
	// Every command makes the server evict keys. Continue until none is
	// left.
	for {
		left, err := ask[int](c, "DBSIZE")
		if err != nil {
			return 0, err
		}
		if left == 0 {
			break
		}
		select {
		case <-time.After(servers.Poll):
		case <-ctx.Done():
			return 0, fmt.Errorf("%d keys are left: %w", left, context.Cause(ctx))
		}
	}
	used, err := c.info("memory", "used_memory")
	if err != nil {
		return 0, err
	}
	if err := c.do("CONFIG", "SET", "maxmemory", fmt.Sprint(used+spare)); err != nil {
		return 0, err
	}
	after, err := c.info("stats", "evicted_keys")
	return after - before, err
}

// FreeMemory implements [servers.Evicter].
func (r *redis) FreeMemory(ctx context.Context) error {
	return withConn(ctx, r.address(), func(c conn) error {
		for option, standard := range map[string]string{"maxmemory": "0", "maxmemory-policy": "noeviction"} {
			if v, ok := r.options[option]; ok {
				standard = v
			}
			if err := c.do("CONFIG", "SET", option, standard); err != nil {
				return err
			}
		}
		return nil
	})
}
