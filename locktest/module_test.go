//go:build compat

package locktest_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// userModule is the go.mod of a user who follows docs/tutorial.md.
const userModule = `module example.com/user

go 1.27.0

require github.com/lockcheck/lockcheck v0.0.0

replace github.com/lockcheck/lockcheck => %q

replace github.com/redis/go-redis/v9 => github.com/redis/go-redis/v9 v9.6.3

replace github.com/jackc/pgx/v5 => github.com/jackc/pgx/v5 v5.5.5
`

func TestCompatOlderLibraries(t *testing.T) {
	dir, runs := t.TempDir(), t.TempDir()
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{"go.mod": fmt.Appendf(nil, userModule, root)}
	for _, name := range []string{"../go.sum", "example_test.go", "example_postgres_test.go", "testdata/user/user_test.go", "testdata/mixed.yaml"} {
		if files[filepath.Base(name)], err = os.ReadFile(name); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run := func(args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off", "LOCKCHECK_REQUIRE=1", "LOCKCHECK_OUT=", "RUNS="+runs)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	// go mod tidy fails if the tests of any package that locktest imports need a package that the
	// older libraries lack.
	for _, command := range []string{"go mod tidy", "go vet .", "go test -c -vet=off -ldflags=-s -o user.test ."} {
		if out, err := run(strings.Fields(command)...); err != nil {
			t.Fatalf("%s: %v:\n%s", command, err, out)
		}
	}

	const goRedis, pgx = "github.com/redis/go-redis/v9", "github.com/jackc/pgx/v5"
	for test, library := range map[string]string{
		"TestRun": goRedis + " v9.6.3", "TestSimulate": goRedis + " v9.6.3", "TestMixed": goRedis + " v9.6.3", "TestBroken": goRedis + " v9.6.3",
		"TestPostgres": pgx + " v5.5.5",
	} {
		out, err := run("./user.test", "-test.v", "-test.run=^"+test+"$")
		if (err != nil) != (test == "TestBroken") || !strings.Contains(strings.Join(strings.Fields(out), " "), library) {
			t.Errorf("%s: %v; want a report with %s, and only TestBroken to fail:\n%s", test, err, library, out)
		}
	}
	stored, _ := filepath.Glob(filepath.Join(runs, "*", "run.json"))
	if len(stored) == 0 {
		t.Fatal("TestRun stored no run")
	}
	var report struct{ Versions map[string]string }
	text, err := os.ReadFile(stored[0])
	if err == nil {
		err = json.Unmarshal(text, &report)
	}
	if err != nil || report.Versions[goRedis] != "v9.6.3" || report.Versions[pgx] != "" {
		t.Errorf("run.json has the versions %v, %v; want go-redis v9.6.3, and no pgx", report.Versions, err)
	}
}
