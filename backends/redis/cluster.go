package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
	software "github.com/lockcheck/lockcheck/internal/servers/redis"
)

func init() { catalog.Register("redis-cluster", openCluster, nil) }

// clusterAttempts gives the library time to learn of a new primary.
const clusterAttempts = 6

// openCluster returns a client that finds the primary of each key through its library.
func openCluster(ctx context.Context, c backends.Config) (backends.Client, error) {
	o := &redis.ClusterOptions{
		MaxRedirects: clusterAttempts, ContextTimeoutEnabled: true, PoolSize: PoolSize, DialerRetries: 1, DisableIdentity: true,
		Dialer: c.Dial, MaintNotificationsConfig: NoNotifications(),
	}
	for _, u := range c.URLs(software.ClusterSoftware) {
		one, err := Options(u, c.Dial)
		if err != nil {
			return nil, err
		}
		o.Addrs = append(o.Addrs, one.Addr)
	}
	if len(o.Addrs) == 0 {
		return nil, fmt.Errorf("the lock on a cluster needs %s servers, got none", software.ClusterSoftware)
	}
	rdb := redis.NewClusterClient(o)
	rdb.OnNewNode(func(node *redis.Client) { node.AddHook(attempts{rdb}) })
	s := &Server{rdb, o.Addrs[0]}
	if err := prepare(ctx, s, c); err != nil {
		return nil, err
	}
	return leaseClient(retried{s}, retried{s}, c.Process, c.TTL), nil
}

// retried is a server whose library repeats a command that got no answer, which cannot be turned
// off. The first attempt may have worked, so a "no" to a later one proves nothing.
type retried struct{ *Server }

func (s retried) Set(ctx context.Context, key, value string, ttl time.Duration) (bool, error) {
	return doubtNo(ctx, func(ctx context.Context) (bool, error) { return s.Server.Set(ctx, key, value, ttl) })
}

func (s retried) Delete(ctx context.Context, key, value string) (bool, error) {
	return doubtNo(ctx, func(ctx context.Context) (bool, error) { return s.Server.Delete(ctx, key, value) })
}

func (s retried) Extend(ctx context.Context, key, value string, ttl time.Duration) (bool, error) {
	return doubtNo(ctx, func(ctx context.Context) (bool, error) { return s.Server.Extend(ctx, key, value, ttl) })
}

// unanswered is a context key. Its value is an *error, which the hook sets if an attempt gets no answer.
type unanswered struct{}

// doubtNo runs a command. If it fails after an attempt without an answer, its outcome is unknown.
func doubtNo(ctx context.Context, command func(context.Context) (bool, error)) (bool, error) {
	var lost error
	done, err := command(context.WithValue(ctx, unanswered{}, &lost))
	if !done && lost != nil {
		return false, lost
	}
	return done, err
}

// attempts is a hook that sees each attempt of a command at one member.
type attempts struct{ cluster *redis.ClusterClient }

func (a attempts) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		lost, ours := ctx.Value(unanswered{}).(*error)
		if _, answered := errors.AsType[redis.Error](err); !ours || err == nil || answered {
			return err
		}
		if !backends.NotDialed(err) {
			*lost = err
		}
		a.cluster.ReloadState(ctx) // the member may have been replaced
		return err
	}
}

func (attempts) DialHook(next redis.DialHook) redis.DialHook { return next }

func (attempts) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
