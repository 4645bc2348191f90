package clients_test

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/conformance"
	"github.com/lockcheck/lockcheck/internal/client/clienttest"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestLibrariesServeAllKinds(t *testing.T) {
	t.Run("python", func(t *testing.T) {
		need(t, "python3")
		t.Setenv("PYTHONPATH", absolute(t, "python"))
		clienttest.ServesAllKinds(t, []string{"python3", "-B", "testdata/kinds.py"})
	})
	t.Run("node", func(t *testing.T) {
		need(t, "node")
		clienttest.ServesAllKinds(t, []string{"node", "testdata/kinds.mjs"})
	})
	t.Run("go", func(t *testing.T) { clienttest.ServesAllKinds(t, scriptedGo("kinds")(t)) })
	t.Run("java", func(t *testing.T) { clienttest.ServesAllKinds(t, java("Kinds")(t)) })
}

func TestOtherKindsKeepToTheProtocol(t *testing.T) {
	serverstest.Long(t)
	for _, a := range []adapter{
		{name: "node/redis-semaphore.js", backend: "redis", command: node("redis-semaphore.js"), args: []string{"semaphore", "2"}},
		{name: "go/etcdrw", backend: "etcd", command: golang("etcdrw")},
	} {
		t.Run(a.name, func(t *testing.T) {
			t.Parallel()
			b := find(t, a.backend)
			keeps(t, append(a.command(t), a.args...), conformance.Servers(t, b, backends.Options{TTL: time.Second}), b)
		})
	}
}

// pythonAnswers returns what adapter.py writes for these requests, without spaces.
func pythonAnswers(t *testing.T, program string, requests ...string) (string, error) {
	t.Helper()
	need(t, "python3")
	cmd := exec.CommandContext(t.Context(), "python3", "-B", "-c", "import adapter, sys, threading\n"+program)
	cmd.Dir, cmd.Stdin = "python", strings.NewReader(strings.Join(requests, "\n")+"\n")
	out, err := cmd.Output()
	return strings.ReplaceAll(string(out), " ", ""), err
}

func TestPythonTellsEachHolderOfALossOnce(t *testing.T) {
	out, err := pythonAnswers(t, `
class Lock:
    def open(self, servers, ttl): pass
    def acquire(self, key, wait): pass
    def close(self): adapter.lost("k"), adapter.lost("k")
adapter.main(Lock(), "test", "1", ["actors", "lost"], permits=2)`,
		`{"id":1,"f":"open"}`, `{"id":2,"f":"acquire","key":"k","actor":"A"}`, `{"id":3,"f":"acquire","key":"k","actor":"A2"}`,
		`{"id":4,"f":"acquire","key":"other","actor":"A3"}`, `{"id":5,"f":"close"}`)
	for _, want := range []string{`"semaphore"]`, `"permits":2}`, `"key":"k","actor":"A"}`, `"key":"k","actor":"A2"}`} {
		if err != nil || strings.Count(out, want) != 1 || strings.Contains(out, "A3") {
			t.Errorf("want %s once in\n%s(%v)", want, out, err)
		}
	}
}

func TestPythonActorEndsTheProcessWithExit(t *testing.T) {
	_, err := pythonAnswers(t, `
class Lock:
    def acquire(self, key, wait): sys.exit("lost")
adapter.main(Lock(), "test", "1", ["actors", "exits"])`, `{"id":1,"f":"acquire","key":"k","actor":"A"}`, `{"id":2,"f":"close"}`)
	if err == nil || err.Error() != "exit status 1" {
		t.Errorf("it ended with %v", err)
	}
}
