package redis

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
	software "github.com/lockcheck/lockcheck/internal/servers/redis"
)

func init() { catalog.Register("redis-sentinel", openSentinel, nil) }

// openSentinel returns a client that follows the Sentinels through its library.
func openSentinel(ctx context.Context, c backends.Config) (backends.Client, error) {
	given := slices.ContainsFunc(c.Servers, func(e backends.Endpoint) bool { return e.Origin != "" })
	c = c.WithOrigins()
	urls, watchers := c.URLs("redis"), c.URLs(software.SentinelSoftware)
	if len(urls) == 0 || len(watchers) == 0 {
		return nil, fmt.Errorf("the lock behind Sentinel needs redis and %s servers", software.SentinelSoftware)
	}
	data, err := Options(urls[0], c.Dial)
	if err != nil {
		return nil, err
	}
	o := &redis.FailoverOptions{
		Username: data.Username, Password: data.Password, DB: data.DB,
		MaxRetries:            -1,
		ContextTimeoutEnabled: true,
		PoolSize:              PoolSize,
		DialerRetries:         1,
		DisableIdentity:       true,
	}
	for _, watcher := range watchers {
		u, err := url.Parse(watcher)
		if err != nil {
			return nil, err
		}
		o.MasterName = cmp.Or(u.Query().Get(software.MasterParameter), software.SentinelMaster)
		o.SentinelAddrs, o.SentinelUsername = append(o.SentinelAddrs, u.Host), u.User.Username()
		o.SentinelPassword, _ = u.User.Password()
	}
	var paths map[string]string
	if !given { // otherwise the URLs have the announced addresses already
		if paths, err = announced(ctx, urls); err != nil {
			return nil, err
		}
	}
	o.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		return data.Dialer(ctx, network, cmp.Or(paths[address], address))
	}
	s := &Server{redis.NewFailoverClient(o), data.Addr}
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
		port, err := s.rdb.ConfigGet(ctx, "port").Result()
		s.Close()
		if err != nil {
			return nil, fmt.Errorf("redis at %s: %w", s.addr, err)
		}
		host, _, err := net.SplitHostPort(s.addr)
		if err != nil {
			return nil, err
		}
		paths[net.JoinHostPort(host, port["port"])] = s.addr
	}
	return paths, nil
}
