package redis

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
	software "github.com/lockcheck/lockcheck/internal/servers/redis"
)

func init() { catalog.Register("redis-sentinel", openSentinel, nil) }

// openSentinel returns a client that follows the Sentinels through its library.
func openSentinel(ctx context.Context, c backends.Config) (backends.Client, error) {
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
		Dialer:                data.Dialer,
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
	s := &Server{redis.NewFailoverClient(o), data.Addr}
	return newClient(ctx, s, s, c)
}
