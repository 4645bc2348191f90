// Package clients_test runs the adapters of this folder against real servers:
// each must keep to the protocol, and do in the scenarios what its lock can.
package clients_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/conformance"
	_ "github.com/lockcheck/lockcheck/backends/etcd"
	_ "github.com/lockcheck/lockcheck/backends/postgres"
	_ "github.com/lockcheck/lockcheck/backends/redis"
	_ "github.com/lockcheck/lockcheck/backends/redlock"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/client/protocolcheck"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	os.Exit(m.Run())
}

// adapter is one of this folder.
type adapter struct {
	name    string
	backend string
	command func(*testing.T) []string // builds or installs what it needs, or skips
	args    []string
	// checked says that the conformance suite and the check of the protocol are run
	// with it, too: one of those that share their code.
	checked bool
	// fence is the verdict on property fence under gc-pause.
	fence checker.Verdict
}

func adapters() []adapter {
	const violated, held = checker.Violated, checker.Held
	return []adapter{
		{"go/redsync", "redis", golang("redsync"), nil, true, violated},
		{"go/redsync -until", "redis", golang("redsync"), []string{"-until"}, false, held},
		{"go/redlock of five", "redlock", golang("redsync"), nil, false, violated},
		{"go/redislock", "redis", golang("redislock"), nil, false, violated},
		{"go/etcd", "etcd", golang("etcd"), nil, false, violated},
		{"go/goose", "postgres-lease", golang("goose"), nil, false, violated},
		{"go/goredis", "redis", golang("goredis"), nil, false, violated},
		{"go/rueidislock", "redis", golang("rueidislock"), nil, false, violated},
		{"go/pgx", "postgres-session", golang("pgx"), nil, false, held},
		{"python/redis_lock.py", "redis", python("redis_lock.py", "redis"), nil, true, violated},
		{"python/postgres_lock.py", "postgres-session", python("postgres_lock.py", "psycopg2"), nil, true, held},
		{"node/redlock.js", "redis", node("redlock.js"), nil, true, violated},
		{"node/redlock5.js", "redis", node("redlock5.js"), nil, false, violated},
		{"node/bullmq.js", "redis", node("bullmq.js"), nil, false, violated},
		{"node/redis-semaphore.js", "redis", node("redis-semaphore.js"), nil, false, violated},
		{"node/sesame-redlock.js", "redis", node("sesame-redlock.js"), nil, false, violated},
		{"node/advisory-lock.js", "postgres-session", node("advisory-lock.js"), nil, false, held},
		{"node/ioredis.js", "redis", node("ioredis.js"), nil, true, violated},
		{"java/RedisLock.java", "redis", java("RedisLock"), nil, true, violated},
		{"shell/etcdctl.sh", "etcd", shell("etcdctl.sh", "jq", "curl", "etcdctl"), nil, true, violated},
	}
}

func find(t *testing.T, name string) backends.Backend {
	t.Helper()
	b, err := backends.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestAdaptersKeepToTheProtocol(t *testing.T) {
	for _, a := range adapters() {
		if !a.checked {
			continue
		}
		t.Run(a.name, func(t *testing.T) {
			t.Parallel()
			b := find(t, a.backend)
			command := append(a.command(t), a.args...)
			keeps(t, command, conformance.Servers(t, b, backends.Options{TTL: time.Second}), b)
		})
	}
}

// Templates are locks that are files: they need no server.
func TestTemplatesKeepToTheProtocol(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // where their files are
	for name, command := range map[string]func(*testing.T) []string{
		"go": golang("template"), "python": python("template.py", "json"), "node": node("template.js"),
		"shell": shell("template.sh", "jq", "flock"),
	} {
		t.Run(name, func(t *testing.T) { keeps(t, command(t), nil, backends.Backend{}) })
	}
}

func keeps(t *testing.T, command []string, servers []backends.Endpoint, b backends.Backend) {
	t.Helper()
	ttl := time.Second
	if b.MinTTL != nil {
		ttl = max(ttl, b.MinTTL(backends.Options{TTL: ttl}))
	}
	right := 0
	err := protocolcheck.Run(t.Context(), protocolcheck.Options{
		Command: command, Servers: servers, TTL: ttl, Patience: time.Minute, Dir: t.TempDir(),
		Report: func(l protocolcheck.Line) {
			switch l.Result {
			case protocolcheck.Right:
				right++
			case protocolcheck.Wrong, protocolcheck.Note:
				t.Errorf("%s %s: %s\n%s", l.Result, l.What, l.Why, strings.Join(l.Messages, "\n"))
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if right < 10 {
		t.Errorf("only %d things are right", right)
	}
}

func TestAdaptersConform(t *testing.T) {
	for _, a := range adapters() {
		if !a.checked || !strings.HasPrefix(a.name, "go/") && !strings.HasPrefix(a.name, "python/redis") {
			continue // a conforming lock needs no more proof in each language
		}
		t.Run(a.name, func(t *testing.T) {
			t.Parallel()
			b := find(t, a.backend)
			b.Resource = "" // its writes go to the resource that all have
			conformance.Run(t, conformance.Subject{
				Backend: b,
				Command: append(a.command(t), a.args...),
				Servers: conformance.Servers(t, b, backends.Options{}),
				TTL:     2 * time.Second,
				Brief:   true,
			})
		})
	}
}

// Without a fault nothing may be violated. With a holder that is frozen past its
// lease, the second client is granted the lock, as the first believes that it
// still holds.
func TestAdaptersInScenarios(t *testing.T) {
	cache := servers.NewCache()
	t.Cleanup(func() {
		if err := cache.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, a := range adapters() {
		t.Run(a.name, func(t *testing.T) {
			if t.Parallel(); !a.checked {
				serverstest.Gate(t)
			}
			b := find(t, a.backend)
			command := append(a.command(t), a.args...)
			run := func(scenario string, ttl time.Duration) *reports.Run {
				sc, err := scenarios.Load(scenario)
				if err == nil && a.backend == "postgres-session" && a.fence == checker.Held {
					// The frozen holder keeps this lock, so B waits in vain until its time is up.
					sc, err = scenarios.Parse(sc.File, bytes.Replace(sc.Source, []byte("within: 30s"), []byte("within: 2 ttl"), 1))
				}
				if err != nil {
					t.Fatal(err)
				}
				r, err := run.Run(t.Context(), sc, run.Options{
					Spec:   run.Spec{Backend: b, Resource: "unfenced", TTL: ttl, Seed: 1, Client: command},
					Player: player.Player{}, Repeat: 1, Cache: cache, Out: t.TempDir(),
				})
				if errors.Is(err, exec.ErrNotFound) {
					t.Skipf("%v (lockcheck doctor says how to install it)", err)
				}
				if err != nil {
					t.Fatal(err)
				}
				if r.Status == reports.Error || r.Status == reports.Inconclusive {
					t.Fatalf("%s: %s: %v", scenario, r.Status, r.Reasons)
				}
				return r
			}
			// On a busy machine a short lease would end by itself.
			if r := run("no-fault", 10*time.Second); r.Status != reports.Pass {
				t.Errorf("no-fault: %s: %s", r.Status, r.Outline())
			}
			r := run("gc-pause", 2*time.Second)
			if r.Verdict(checker.Fence) != a.fence || r.Verdict(checker.Lease) == checker.Violated {
				t.Errorf("gc-pause: %s, want fence %s", r.Outline(), a.fence)
			}
		})
	}
}

// programs is the folder of the compiled adapters. It is kept, so that go build links only
// those that have changed.
const programs = "../bin/clients"

// once returns a function that runs a command in dir. Only the first call runs it; later calls
// return the same result.
func once(dir, program string, args ...string) func() error {
	return sync.OnceValue(func() error {
		cmd := exec.Command(program, args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
		return nil
	})
}

var (
	buildJava   = once(".", "javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-Xlint:all", "-Werror", "-d", programs, "java/Adapter.java", "java/RedisLock.java", "testdata/Scripted.java")
	installNode = once("..", "make", "-s", "clients/node/node_modules")
)

// goBuilds has one build for each Go adapter, by name. Several tests ask for the same adapter, and share its build.
var goBuilds sync.Map

// golang builds one adapter of the module clients/go. It leaves out the other adapters, because that module has
// its own version of gRPC, which takes long to compile.
func golang(name string) func(*testing.T) []string {
	return func(t *testing.T) []string {
		t.Helper()
		newBuild := once("go", "go", "build", "-ldflags=-s -w", "-o", "../"+programs+"/", "./"+name)
		stored, _ := goBuilds.LoadOrStore(name, newBuild)
		build := stored.(func() error)
		if err := build(); err != nil {
			t.Fatal(err)
		}
		return []string{absolute(t, programs, name)}
	}
}

func python(file, module string) func(*testing.T) []string {
	return func(t *testing.T) []string {
		t.Helper()
		for _, p := range []string{"/usr/bin/python3", "python3"} {
			if exec.Command(p, "-c", "import "+module).Run() == nil {
				return []string{p, absolute(t, "python", file)}
			}
		}
		t.Skipf("no python3 with %s (Debian: apt install python3-%s)", module, module)
		return nil
	}
}

// node installs the packages that package-lock.json names.
func node(file string) func(*testing.T) []string {
	return func(t *testing.T) []string {
		t.Helper()
		need(t, "node", "npm", "make")
		if err := installNode(); err != nil {
			t.Fatal(err)
		}
		return []string{"node", absolute(t, "node", file)}
	}
}

func java(class string) func(*testing.T) []string {
	return func(t *testing.T) []string {
		t.Helper()
		need(t, "javac")
		if err := buildJava(); err != nil {
			t.Fatal(err)
		}
		return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", absolute(t, programs), class}
	}
}

func shell(file string, needs ...string) func(*testing.T) []string {
	return func(t *testing.T) []string {
		t.Helper()
		need(t, needs...)
		return []string{"bash", absolute(t, "shell", file)}
	}
}

// need skips the test if a program is not installed.
func need(t *testing.T, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("no %s", program)
		}
	}
}

func absolute(t *testing.T, elements ...string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(elements...))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Answers and loss notices are the only things that adapters may print.
func TestLossNotices(t *testing.T) {
	for _, command := range [][]string{
		{"python3", "-c", "import adapter; print('debug'); adapter.lost('job-7')"},
		{"node", "--input-type=module", "-e", "import { lost } from './adapter.js'; lost('job-7')"},
	} {
		need(t, command[0])
		cmd := exec.Command(command[0], command[1:]...)
		cmd.Dir = strings.TrimSuffix(command[0], "3")
		out, err := cmd.Output()
		if got := strings.ReplaceAll(string(out), " ", ""); err != nil || got != `{"f":"lost","key":"job-7"}`+"\n" {
			t.Errorf("%s: %q, %v", command[0], got, err)
		}
	}
}
