//go:build gate

package locktest_test

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/locktest"
)

// `make race` plays these stories under the race detector.
func TestALockOnRedisInStories(t *testing.T) {
	t.Run("real time", func(t *testing.T) {
		locktest.Run(t, locktest.Config{Lock: newRedisLock, Servers: locktest.Redis, Budget: 20 * time.Second})
	})
	t.Run("virtual time", func(t *testing.T) {
		locktest.Simulate(t, locktest.Config{Lock: newRedisLock, Servers: locktest.Redis, Budget: 20 * time.Second})
	})
}
