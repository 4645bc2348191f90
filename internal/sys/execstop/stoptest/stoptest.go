// Package stoptest starts servers for tests, with patches of package
// execstop. A server ends with its test.
package stoptest

import (
	"context"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// Need returns the path of a program, or skips the test.
func Need(t testing.TB, program string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	if err != nil {
		t.Skip(err)
	}
	return path
}

// FreePort reserves a loopback port until the test ends. A port that the kernel chose
// would not do: the next listener may get it before the test's server does.
func FreePort(t testing.TB) string {
	t.Helper()
	ports, release, err := servers.ReservePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := release(); err != nil {
			t.Error(err)
		}
	})
	return strconv.Itoa(ports[0])
}

// Eventually repeats try until it succeeds, for example until a server answers.
func Eventually(t testing.TB, try func(ctx context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for {
		err := try(ctx)
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// Start starts a server with the patches.
func Start(t testing.TB, cmd *exec.Cmd, patches ...execstop.Patch) {
	t.Helper()
	if err := guard.StartBy(cmd, func() error { return execstop.Start(cmd, execstop.Options{}, patches...) }); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := guard.Kill(context.Background(), cmd); err != nil {
			t.Error(err)
		}
		_ = cmd.Wait() // killed, or ended by the test
		guard.Forget(cmd)
	})
}

// Redis starts a Redis server with the patches and further arguments, and
// returns once it answers.
func Redis(t testing.TB, patches []execstop.Patch, args ...string) (*exec.Cmd, *redis.Client) {
	t.Helper()
	port := FreePort(t)
	cmd := exec.Command(Need(t, "redis-server"), append([]string{"--port", port, "--bind", "127.0.0.1", "--save", "", "--dir", t.TempDir()}, args...)...)
	Start(t, cmd, patches...)
	db := redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + port, MaxRetries: -1, ReadTimeout: 10 * time.Second})
	t.Cleanup(func() { db.Close() })
	Eventually(t, func(ctx context.Context) error { return db.Ping(ctx).Err() })
	return cmd, db
}
