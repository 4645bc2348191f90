package redis_test

import (
	"testing"

	"github.com/redis/go-redis/v9/maintnotifications"

	"github.com/lockcheck/lockcheck/backends/redis"
)

func TestNoNotifications(t *testing.T) {
	if got := redis.NoNotifications().Mode; got != maintnotifications.ModeDisabled {
		t.Errorf("the mode is %q", got)
	}
}
