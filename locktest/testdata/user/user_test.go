// These are the tests of a user's module. See TestCompatOlderLibraries.

package locktest_test

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/locktest"
)

var noFault = []string{"no-fault"}

func TestRun(t *testing.T) {
	locktest.Run(t, locktest.Config{Lock: newRedisLock, Servers: locktest.Redis, Scenarios: noFault, Out: os.Getenv("RUNS")})
}

func TestSimulate(t *testing.T) {
	locktest.Simulate(t, locktest.Config{Lock: newRedisLock, Servers: locktest.Redis, Scenarios: noFault})
}

func TestPostgres(t *testing.T) {
	locktest.Run(t, locktest.Config{Lock: newPostgresLock, Servers: locktest.Postgres, NoLease: true, Resource: "postgres", Scenarios: noFault})
}

// lockcheck's client for Redis does not compile with this module's go-redis.
func TestMixed(t *testing.T) {
	locktest.Run(t, locktest.Config{Lock: newRedisLock, Servers: locktest.Redis, Scenarios: []string{"mixed.yaml"}})
}

// everybody always grants the lock.
type everybody struct{}

func (everybody) Acquire(context.Context, string, time.Duration) error { return nil }
func (everybody) Release(context.Context, string) error                { return nil }

func TestBroken(t *testing.T) {
	open := func(context.Context, locktest.Env) (locktest.Lock, error) { return everybody{}, nil }
	locktest.Run(t, locktest.Config{Lock: open, Servers: locktest.Redis, Scenarios: noFault})
}
