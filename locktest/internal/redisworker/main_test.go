package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
	"github.com/lockcheck/lockcheck/locktest"
)

// This test binary contains both package locktest and the clients, as that of a user may.

func TestEachBackendOnRedisHasItsClient(t *testing.T) {
	for _, described := range catalog.Redis() {
		if b, err := backends.Find(described.Name); err != nil || b.Open == nil || b.Command != nil {
			t.Errorf("%s: %v; want a client in this program", described.Name, err)
		}
	}
}

// late is registered after package locktest has looked at the command line.
var late backends.Backend

func init() {
	late, _ = backends.Find("redis") // the test above checks it
	late.Name = "late"
	backends.Register(late)
}

func TestAScenarioRunsTheClientsThatTheTestContains(t *testing.T) {
	mixed, err := os.ReadFile("../../testdata/mixed.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, backend := range []string{"redis", "late"} {
		t.Run(backend, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "mixed.yaml")
			if err := os.WriteFile(file, []byte(strings.Replace(string(mixed), "B: redis", "B: "+backend, 1)), 0o600); err != nil {
				t.Fatal(err)
			}
			locktest.Run(t, locktest.Config{Lock: open, Servers: locktest.Redis, Scenarios: []string{file}})
		})
	}
}

type lock struct{ backends.Client }

func open(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	c, err := late.Open(ctx, backends.Config{TTL: env.TTL, Servers: []backends.Endpoint{{Software: "redis", URL: env.URL()}}})
	return lock{c}, err
}

func (l lock) Acquire(ctx context.Context, key string, wait time.Duration) error {
	_, err := l.Client.Acquire(ctx, key, wait)
	return err
}
