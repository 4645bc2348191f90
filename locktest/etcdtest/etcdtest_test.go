package etcdtest_test

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/locktest"
	"github.com/lockcheck/lockcheck/locktest/etcdtest"
)

func TestMain(m *testing.M) { guardtest.Main(m) }

func TestRun(t *testing.T) {
	t.Parallel()
	locktest.Run(t, locktest.Config{
		Lock:      newMutexLock,
		Servers:   etcdtest.Servers,
		KeepAlive: true,
		Scenarios: []string{"no-fault", "frozen-holder"},
		TTL:       2 * time.Second,
	})
}

// A correct lock causes no alarm.
func TestSimulate(t *testing.T) {
	locktest.Simulate(t, locktest.Config{Lock: newEtcdLock, Servers: etcdtest.Servers, TTL: 10 * time.Second, Budget: time.Second})
}
