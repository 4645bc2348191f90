package redis

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/catalog"
	software "github.com/lockcheck/lockcheck/internal/servers/redis"
)

func init() { catalog.Register("redis-sentinel", openSentinel, nil) }

// openSentinel returns a client that follows the Sentinels through its library.
func openSentinel(ctx context.Context, c backends.Config) (backends.Client, error) {
	addresses := func(name string) (all []string) {
		for _, u := range c.URLs(name) {
			all = append(all, strings.TrimPrefix(u, "redis://"))
		}
		return all
	}
	watchers := addresses(software.SentinelSoftware)
	if len(watchers) == 0 {
		return nil, fmt.Errorf("the lock behind Sentinel needs %s servers, got none", software.SentinelSoftware)
	}
	paths, err := announced(ctx, c.URLs("redis"))
	if err != nil {
		return nil, err
	}
	s := &Server{redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName:            software.SentinelMaster,
		SentinelAddrs:         watchers,
		MaxRetries:            -1,
		ContextTimeoutEnabled: true,
		PoolSize:              PoolSize,
		DialerRetries:         1,
		DisableIdentity:       true,
		Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
			if path, ok := paths[address]; ok {
				address = path
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	})}
	return newClient(ctx, s, s, c)
}

// announced returns the address at which this client must reach each server. The key is
// the address that the server announces and that Sentinels report. The two differ if
// there is a proxy in between.
func announced(ctx context.Context, urls []string) (map[string]string, error) {
	paths := map[string]string{}
	for _, u := range urls {
		s, err := Dial(u, nil)
		if err != nil {
			return nil, err
		}
		o := s.rdb.Options()
		port, err := s.rdb.ConfigGet(ctx, "port").Result()
		s.Close()
		if err != nil {
			return nil, fmt.Errorf("redis at %s: %w", o.Addr, err)
		}
		host, _, err := net.SplitHostPort(o.Addr)
		if err != nil {
			return nil, err
		}
		paths[net.JoinHostPort(host, port["port"])] = o.Addr
	}
	return paths, nil
}
