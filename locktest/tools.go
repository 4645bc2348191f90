package locktest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// etcdProgram returns the path of the installed etcd. Without one, it builds one.
var etcdProgram = sync.OnceValues(func() (string, error) {
	if installed, err := servers.Find(context.Background(), "etcd", ""); !errors.Is(err, exec.ErrNotFound) {
		return installed.Path, err
	}
	return tool("go.etcd.io/etcd/server/v3")
})

// redisWorker builds the program with lockcheck's clients for Redis, and returns its path.
var redisWorker = sync.OnceValues(func() (string, error) {
	path, err := tool(lockcheckModule + "/locktest/internal/redisworker")
	if err != nil {
		return "", fmt.Errorf("import the client's package from %s/backends, since it cannot be built: %w", lockcheckModule, err)
	}
	return path, nil
})

// tool builds a program that lockcheck's go.mod names as a tool, and returns its path. It uses the
// versions in that file, not the user's. Go keeps the result in its build cache.
func tool(pkg string) (string, error) {
	module, err := goOutput(nil, "list", "-m", "-f", "{{.Dir}}", lockcheckModule)
	if err != nil || module == "" {
		return "", cmp.Or(err, errors.New("lockcheck is vendored, without its go.mod"))
	}
	return goOutput([]string{"GOWORK=off", "GOFLAGS=-mod=readonly"}, "-C", module, "tool", "-n", pkg)
}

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
