package locktest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/etcdcluster"
	"github.com/lockcheck/lockcheck/internal/servers"
)

const etcdtestPackage = "github.com/lockcheck/lockcheck/locktest/etcdtest"

// etcdBackends are registered only if the test imports package etcdtest. Run works without it,
// because it needs only their servers.
var etcdBackends = []string{"etcd", "etcd-election", "etcd-lease", "etcd-member", "etcd-member-unchecked"}

// findBackend returns the backend that describes the servers.
func findBackend(name Servers) (backends.Backend, error) {
	if lacksEtcd(name) {
		return etcdcluster.Backend(string(name)), nil
	}
	return backends.Find(string(name))
}

// lacksEtcd reports whether the servers are etcd, and this test binary does not contain it.
func lacksEtcd(name Servers) bool {
	return slices.Contains(etcdBackends, string(name)) && !slices.Contains(backends.Names(), string(name))
}

// etcdProgram returns the path of the installed etcd. Without one, it builds the etcd that
// lockcheck's go.mod names as a tool. Go keeps the result in its build cache.
var etcdProgram = sync.OnceValues(func() (string, error) {
	if installed, err := servers.Find(context.Background(), "etcd", ""); !errors.Is(err, exec.ErrNotFound) {
		return installed.Path, err
	}
	module, err := goOutput(nil, "list", "-m", "-f", "{{.Dir}}", "github.com/lockcheck/lockcheck")
	if err != nil || module == "" {
		return "", cmp.Or(err, errors.New("lockcheck is vendored, without its go.mod"))
	}
	return goOutput([]string{"GOWORK=off", "GOFLAGS=-mod=readonly"}, "-C", module, "tool", "-n", "go.etcd.io/etcd/server/v3")
})

// goOutput runs the go command with more environment variables, and returns what it prints.
func goOutput(env []string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command("go", args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
