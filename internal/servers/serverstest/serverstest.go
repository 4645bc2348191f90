// Package serverstest helps to test server software.
package serverstest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// Main runs the tests of a package, or the role for which the test binary was started.
func Main(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m, cache.Close)
}

// cache saves the tests from running initdb each time.
var cache = servers.NewCache()

// Cache returns the cache that the tests of a package share.
func Cache() *servers.Cache { return cache }

// One returns a single server of a software.
func One(software string, options ...string) []backends.Server {
	s := backends.Server{Name: software, Software: software, Options: map[string]string{}}
	for i := 0; i < len(options); i += 2 {
		s.Options[options[i]] = options[i+1]
	}
	return []backends.Server{s}
}

// Died receives how servers of the current test ended by themselves.
var Died = make(chan error, 100)

func reportDeath(_ string, cause error) { Died <- cause }

// forgetDeaths drops what earlier tests left in Died: some end servers on purpose.
func forgetDeaths() {
	for len(Died) > 0 {
		<-Died
	}
}

// NewLocal returns a runtime for the duration of the test. bin is its Options.Bin.
func NewLocal(t *testing.T, bin map[string]string) *servers.Local {
	t.Helper()
	return NewLocalWith(t, servers.Options{Bin: bin})
}

// NewLocalWith is NewLocal with any options. It sets Dir if that is empty, Cache and Died.
func NewLocalWith(t *testing.T, o servers.Options) *servers.Local {
	t.Helper()
	forgetDeaths()
	o.Dir, o.Cache, o.Died = cmp.Or(o.Dir, t.TempDir()), cache, reportDeath
	l, err := servers.NewLocal(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Errorf("Close = %v", err)
		}
		if _, err := os.Stat(l.DataDir()); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("Close left %s behind", l.DataDir())
		}
	})
	return l
}

// Start starts servers, or fails the test.
func Start(t *testing.T, l *servers.Local, wanted []backends.Server) []*servers.Node {
	t.Helper()
	began := time.Now()
	nodes, err := l.Start(t.Context(), wanted)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d of %s %s started in %v", len(nodes), nodes[0].Software(), nodes[0].Version(), time.Since(began).Round(time.Millisecond))
	return nodes
}

// Need skips the test unless the software is installed.
func Need(t *testing.T, software string) {
	t.Helper()
	if _, err := servers.Find(t.Context(), software, ""); err != nil {
		t.Skipf("needs %s: %v", software, err)
	}
}

// PIDs returns the processes of a server.
func PIDs(t *testing.T, n *servers.Node) []int {
	t.Helper()
	all, err := n.PIDs()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Alive reports whether the process exists and is not a zombie.
func Alive(pid int) bool {
	out, err := exec.Command("ps", "-o", "stat=", "-p", fmt.Sprint(pid)).Output()
	return err == nil && !strings.HasPrefix(string(out), "Z")
}

// Eventually waits until ok returns true, with time enough for a busy machine.
func Eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("never seen: " + what)
		}
	}
}

// SharedMemory lists the System V shared memory segments, if the system
// shows them.
func SharedMemory(t *testing.T) []string {
	b, err := os.ReadFile("/proc/sysvipc/shm")
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	var ids []string
	for line := range strings.Lines(string(b)) {
		if f := strings.Fields(line); len(f) > 1 {
			ids = append(ids, f[1])
		}
	}
	return ids
}
