package servers_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// left is what a test's harness would leave behind.
type left struct {
	PIDs     []int
	Dirs     []string
	Segments []string
}

// harness starts one server of each kind, stops some of the processes, and
// waits to be killed.
func harness(args []string) int {
	fail := func(err error) int { fmt.Fprintln(os.Stderr, err); return 1 }
	ctx := context.Background()
	l, err := servers.NewLocal(servers.Options{Dir: args[0], Bin: map[string]string{"etcd": servers.Embedded}})
	if err != nil {
		return fail(err)
	}
	wanted := serverstest.Etcds(3)
	for _, s := range []string{"redis", "postgres"} {
		if _, err := servers.Find(ctx, s, ""); err == nil {
			wanted = append(wanted, serverstest.One(s)...)
		}
	}
	nodes, err := l.Start(ctx, wanted)
	if err != nil {
		return fail(err)
	}
	var x left
	if x.Dirs, err = filepath.Glob(filepath.Join(os.TempDir(), "*")); err != nil || !slices.Contains(x.Dirs, l.DataDir()) {
		return fail(fmt.Errorf("%s is not among the temporary folders %v: %v", l.DataDir(), x.Dirs, err))
	}
	for _, n := range nodes {
		pids, err := n.PIDs()
		if err != nil {
			return fail(err)
		}
		x.PIDs = append(x.PIDs, pids...)
		if n.Software() == "postgres" {
			text, err := os.ReadFile(filepath.Join(l.DataDir(), n.Name(), "postmaster.pid"))
			if err != nil {
				return fail(err)
			}
			x.Segments = append(x.Segments, strings.Fields(strings.Split(string(text), "\n")[6])[1])
		}
		// Stop a child of Postgres, which has its own group. It cannot notice that
		// its parent dies.
		_ = syscall.Kill(slices.Max(pids), syscall.SIGSTOP)
	}
	if err := json.NewEncoder(os.Stdout).Encode(x); err != nil {
		return fail(err)
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	return 0
}

func TestNothingOutlivesAKilledHarness(t *testing.T) {
	argv, err := selfexec.Command("test-harness", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	tmp, err := os.MkdirTemp("", "") // not t.TempDir, which the user of Postgres cannot enter
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(tmp)
	if err := os.Chmod(tmp, 0o711); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), "TMPDIR="+tmp)
	cmd.Stderr = os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	defer stdin.Close()
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var x left
	err = json.NewDecoder(stdout).Decode(&x)
	if err := cmd.Process.Kill(); err != nil {
		t.Error(err)
	}
	_ = cmd.Wait()
	if err != nil {
		t.Fatal(err)
	}
	if len(x.PIDs) < 3 {
		t.Fatalf("only processes %v were started", x.PIDs)
	}
	t.Logf("%d processes", len(x.PIDs))
	serverstest.Eventually(t, "no process left", func() bool { return !slices.ContainsFunc(x.PIDs, serverstest.Alive) })
	serverstest.Eventually(t, "no folder left", func() bool {
		return !slices.ContainsFunc(x.Dirs, func(dir string) bool {
			_, err := os.Stat(dir)
			return err == nil
		})
	})
	serverstest.Eventually(t, "no shared memory left", func() bool {
		return !slices.ContainsFunc(x.Segments, func(id string) bool { return slices.Contains(serverstest.SharedMemory(t), id) })
	})
}
