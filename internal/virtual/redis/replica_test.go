package redis_test

import (
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockcheck/lockcheck/internal/virtual"
	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
)

// A promoted replica has what the primary had a moment before, with the same ends of leases.
func TestPromotion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		_, primary, end := serve(t, n, "127.0.0.1:1", virtual.Site{})
		defer end()
		primary.Set(t.Context(), "before", "v", 10*time.Second)
		time.Sleep(time.Second)
		server, replica, end := serve(t, n, "127.0.0.1:2", virtual.Site{
			Primary: "primary",
			Reach:   func(string) (net.Conn, error) { return n.Dial(t.Context(), "tcp", "127.0.0.1:1") },
		})
		defer end()
		if err := replica.Set(t.Context(), "k", "v", 0).Err(); err == nil || !strings.HasPrefix(err.Error(), "READONLY") {
			t.Errorf("write to a replica: %v", err)
		}
		time.Sleep(time.Second)
		primary.Eval(t.Context(), `return redis.call("set", KEYS[1], "v", "px", 5000)`, []string{"script"})
		if got, err := primary.Wait(t.Context(), 1, time.Second).Result(); got != 1 || err != nil {
			t.Errorf("%d replicas confirmed: %v", got, err)
		}
		primary.Set(t.Context(), "last", "v", 0)
		server.(virtual.Replicated).Promote()
		time.Sleep(time.Second)
		for key, want := range map[string]time.Duration{
			"before": 7 * time.Second,
			"script": 4 * time.Second,
			"last":   -2, // it never arrived
		} {
			if ttl := replica.PTTL(t.Context(), key).Val(); (ttl - want).Abs() > 10*time.Millisecond {
				t.Errorf("%s ends in %v, want %v", key, ttl, want)
			}
		}
		if err := replica.Set(t.Context(), "k", "v", 0).Err(); err != nil {
			t.Errorf("write to a promoted replica: %v", err)
		}
	})
}
