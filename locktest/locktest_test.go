package locktest_test

import (
	"context"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/locktest"
)

func TestALockOnRedis(t *testing.T) {
	t.Parallel()
	locktest.Run(t, locktest.Config{
		Lock:      newRedisLock,
		Servers:   locktest.Redis,
		Scenarios: []string{"no-fault", "frozen-holder", "slow-grant"},
	})
}

func TestALockOnPostgres(t *testing.T) {
	t.Parallel()
	locktest.Run(t, locktest.Config{
		Lock:      newPostgresLock,
		Servers:   locktest.Postgres,
		NoLease:   true,
		Scenarios: []string{"no-fault", "two-locks"},
	})
}

func TestALockOnAServerOfYourOwn(t *testing.T) {
	t.Parallel()
	locktest.Run(t, locktest.Config{
		Lock: func(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
			env.URLs[0] = strings.Replace(env.URL(), "tcp://", "redis://", 1)
			return newRedisLock(ctx, env)
		},
		Server:    "redis-server --bind {host} --port {port} --dir {dir}",
		Scenarios: []string{"no-fault", "cut-holder"},
	})
}
