package locktest_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/locktest"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// inner is set for a test that should fail, which another test runs.
const inner = "LOCKTEST_INNER"

// failing lists tests of defective locks by name.
var failing = map[string]locktest.Config{
	"no-owner-check": {Lock: with(func(l *redisLock) locktest.Lock { return noOwnerCheck{l} }), Scenarios: []string{"frozen-holder"}},
	"short-lease":    {Lock: with(func(l *redisLock) locktest.Lock { return shortLease(l) }), Scenarios: []string{"frozen-holder"}, TTL: 1500 * time.Millisecond},
	"everybody":      {Lock: with(func(l *redisLock) locktest.Lock { return everybody{} }), Scenarios: []string{"no-fault"}},
	"panics":         {Lock: with(func(l *redisLock) locktest.Lock { return panics{l} }), Scenarios: []string{"no-fault"}},
	"hangs":          {Lock: with(func(l *redisLock) locktest.Lock { return hangs{l} }), Scenarios: []string{"testdata/hasty.yaml"}},
	"hangs-allowed":  {Lock: with(func(l *redisLock) locktest.Lock { return hangs{l} }), Scenarios: []string{"testdata/hasty.yaml"}, AllowInconclusive: true},
	"overtime":       {Lock: with(func(l *redisLock) locktest.Lock { return hangs{l} }), Scenarios: []string{"no-fault"}},
	"prints":         {Lock: with(func(l *redisLock) locktest.Lock { return prints{l} }), Scenarios: []string{"no-fault"}},
	"races":          {Lock: with(func(l *redisLock) locktest.Lock { return &races{redisLock: l} }), Scenarios: []string{"no-fault"}},
	"no-connection":  {Lock: func(context.Context, locktest.Env) (locktest.Lock, error) { return nil, errors.New("wrong password") }, Scenarios: []string{"no-fault"}},
	"no-lock":        {Lock: func(context.Context, locktest.Env) (locktest.Lock, error) { return nil, nil }, Scenarios: []string{"no-fault"}},
	"misspelt":       {Lock: newRedisLock, Scenarios: []string{"no-fualt"}},
	"gate":           {Lock: newRedisLock, Gate: []string{"mutexx"}},
	"production-ttl": {Lock: newRedisLock, ProductionTTL: 30},
	"no-servers":     {Lock: newRedisLock, Servers: locktest.NoServers, Scenarios: []string{"cut-holder"}},
}

// simulated lists tests of defective locks in virtual time.
var simulated = map[string]locktest.Config{
	"late-delete": {Lock: with(func(l *redisLock) locktest.Lock { return noOwnerCheck{l} }), Scenarios: []string{"turns"}},
	"import":      {Lock: newRedisLock, Servers: locktest.Etcd}, // also shows that this program contains no etcd
	"strict":      {Lock: newRedisLock, Strict: true, Budget: time.Nanosecond},
	"real-only":   {Lock: newRedisLock, Scenarios: []string{"clock-jump"}},
	"postgres":    {Lock: newRedisLock, Servers: locktest.Postgres},
	"lacks":       {Lock: with(func(l *redisLock) locktest.Lock { return setsIfEqual{l} })},
	"lacks-named": {Lock: with(func(l *redisLock) locktest.Lock { return setsIfEqual{l} }), Scenarios: []string{"turns"}, AllowInconclusive: true},
	"lacks-later": {Lock: with(func(l *redisLock) locktest.Lock { return callsFunction{l} })},
	"ticks":       {Lock: with(func(l *redisLock) locktest.Lock { return ticks{l} }), Scenarios: []string{"no-fault"}},
}

// with returns a Config.Lock that turns a correct lock into a broken one.
func with(broken func(*redisLock) locktest.Lock) func(context.Context, locktest.Env) (locktest.Lock, error) {
	return func(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
		l, err := newRedisLock(ctx, env)
		if err != nil {
			return nil, err
		}
		return broken(l.(*redisLock)), nil
	}
}

// noOwnerCheck releases the lock whoever holds it.
type noOwnerCheck struct{ *redisLock }

func (l noOwnerCheck) Release(ctx context.Context, key string) error {
	return l.rdb.Del(ctx, key).Err()
}

// shortLease shortens the lease to whole seconds.
func shortLease(l *redisLock) *redisLock {
	l.ttl = l.ttl.Truncate(time.Second)
	return l
}

// everybody always grants the lock.
type everybody struct{}

func (everybody) Acquire(context.Context, string, time.Duration) error { return nil }
func (everybody) Release(context.Context, string) error                { return nil }

// setsIfEqual uses an option that the simulated Redis lacks, and takes the error for a refusal.
type setsIfEqual struct{ *redisLock }

func (l setsIfEqual) Acquire(ctx context.Context, key string, _ time.Duration) error {
	if l.rdb.Do(ctx, "set", key, "held", "ifeq", "free").Err() != nil {
		return locktest.ErrBusy
	}
	return nil
}

// callsFunction uses a command that the simulated Redis lacks, only after it has lost a lock. It
// ignores the error.
type callsFunction struct{ *redisLock }

func (l callsFunction) Release(ctx context.Context, key string) error {
	err := l.redisLock.Release(ctx, key)
	if errors.Is(err, locktest.ErrNotHeld) {
		l.rdb.FCall(ctx, "count_loss", []string{key})
	}
	return err
}

// ticks never ends the goroutine that it starts.
type ticks struct{ *redisLock }

func (t ticks) Acquire(ctx context.Context, key string, wait time.Duration) error {
	go func() {
		for range time.Tick(t.ttl / 3) {
		}
	}()
	return t.redisLock.Acquire(ctx, key, wait)
}

type panics struct{ *redisLock }

func (panics) Acquire(context.Context, string, time.Duration) error { panic("no such shard") }

// hangs never returns, even if its context ends.
type hangs struct{ *redisLock }

func (hangs) Release(context.Context, string) error { time.Sleep(time.Hour); return nil }

// races counts in two goroutines at once.
type races struct {
	*redisLock
	n int
}

func (r *races) Acquire(ctx context.Context, key string, wait time.Duration) error {
	done := make(chan struct{})
	go func() { defer close(done); r.n++ }()
	r.n++
	<-done
	return r.redisLock.Acquire(ctx, key, wait)
}

// prints writes to standard output, both itself and through a program that it starts.
type prints struct{ *redisLock }

func (p prints) Acquire(ctx context.Context, key string, wait time.Duration) error {
	fmt.Println("acquiring", key)
	echo := exec.Command("echo", "from a child")
	echo.Stdout = os.Stdout
	return errors.Join(echo.Run(), p.redisLock.Acquire(ctx, key, wait))
}

// TestInner contains the tests that should fail. The tests below run one each.
func TestInner(t *testing.T) {
	if os.Getenv(inner) == "" {
		t.Skip("other tests run this one, to see it fail")
	}
	for name, c := range failing {
		t.Run(name, func(t *testing.T) {
			if c.Servers == "" {
				c.Servers = locktest.Redis
			}
			c.Seed = 1
			locktest.Run(t, c)
		})
	}
	for name, c := range simulated {
		t.Run(name, func(t *testing.T) {
			c.Servers, c.Seed = cmp.Or(c.Servers, locktest.Redis), 1
			locktest.Simulate(t, c)
		})
	}
}

// runInner runs one of these tests and returns the output of go test.
func runInner(t *testing.T, name string, env ...string) (output string, passed bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := innerCommand(ctx, name, env...)
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	if strings.Contains(string(out), "the lock needs redis") && !slices.Contains(env, "PATH=/nonexistent") {
		t.Skip("redis is not installed")
	}
	return string(out), err == nil
}

// innerCommand returns the command that runs one of these tests.
func innerCommand(ctx context.Context, name string, env ...string) *exec.Cmd {
	args := []string{"-test.v", "-test.run=^TestInner$/^" + name + "$"}
	if name == "overtime" {
		args = append(args, "-test.timeout=7s")
	}
	cmd := exec.CommandContext(ctx, os.Args[0], args...)
	cmd.Env = append(os.Environ(), inner+"=1", "LOCKCHECK_REQUIRE=", "LOCKCHECK_SEED=", "LOCKCHECK_OUT=")
	cmd.Env = append(cmd.Env, env...)
	return cmd
}

func TestABrokenLockFailsTheTest(t *testing.T) {
	t.Parallel()
	for name, headline := range map[string]string{
		"no-owner-check": "Your lock is broken: ",
		"short-lease":    "Lock granted twice: ",
		"everybody":      "Lock granted twice: ",
		"late-delete":    "Lock granted twice: ",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, passed := runInner(t, name)
			if passed {
				t.Fatalf("the test passed:\n%s", out)
			}
			golden(t, filepath.Join("testdata", name+".txt"), normal(t, out))
			for _, want := range []string{
				headline, "failures_test.go:", "LOCKCHECK_SEED=1 go test -count=1 ", "-run '^TestInner$/^" + name + "$/",
				"┃ believes it holds", "client ", "resource",
			} {
				if !strings.Contains(out, want) {
					t.Errorf("it does not say %q:\n%s", want, out)
				}
			}
		})
	}
}

func TestAViolationCanBeConfirmedOnRealServers(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	out, passed := runInner(t, "late-delete", "LOCKCHECK_REAL=1")
	if strings.Contains(out, "cannot be repeated on real servers") {
		t.Skip("redis is not installed")
	}
	if passed || !regexp.MustCompile(`[1-5] of 5 runs on real servers showed a violation`).MatchString(out) {
		t.Errorf("the violation is not confirmed:\n%s", out)
	}
}

func TestALockThatCannotBeTestedFailsTheTest(t *testing.T) {
	t.Parallel()
	for name, wants := range map[string][]string{
		"panics":         {"Library crashes its process: ", "(exit status 2:", "Client A wrote:", "panic: no such shard", "panics.Acquire"},
		"hangs":          {"Inconclusive: ", "A did not answer the release in time"},
		"no-connection":  {"The run failed: ", "Config.Lock: wrong password"},
		"no-lock":        {"The run failed: ", "Config.Lock: it returned neither a lock nor an error"},
		"misspelt":       {`Config.Scenarios: `, `"no-fualt"`, `no-fault`},
		"ticks":          {"it needs a method Close() error that ends all goroutines that it has started"},
		"lacks":          {`the simulated Redis lacks an option in "SET `, `ifeq free": test this lock with locktest.Run`},
		"lacks-named":    {`the simulated Redis lacks an option in "SET `, "locktest.Run"},
		"lacks-later":    {"the simulated Redis lacks the command FCALL: test this lock with locktest.Run"},
		"gate":           {`Config.Gate: unknown property "mutexx": did you mean "mutex"?`},
		"production-ttl": {"Config.ProductionTTL is 30ns: it must be at least 1ms"},
		"import":         {"to simulate locks on etcd, import github.com/lockcheck/lockcheck/locktest/etcdtest"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, passed := runInner(t, name)
			if passed || strings.Contains(out, "Double holder") {
				t.Fatalf("want a failure that is no double holder:\n%s", out)
			}
			for _, want := range wants {
				if !strings.Contains(out, want) {
					t.Errorf("it does not say %q:\n%s", want, out)
				}
			}
		})
	}
}

func TestWhatPrintsDoesNotDisturb(t *testing.T) {
	t.Parallel()
	if out, passed := runInner(t, "prints"); !passed {
		t.Errorf("the test failed:\n%s", out)
	}
}

func TestADataRaceInAClientFailsTheTest(t *testing.T) {
	t.Parallel()
	if b, ok := debug.ReadBuildInfo(); !ok || !slices.ContainsFunc(b.Settings, func(s debug.BuildSetting) bool { return s.Key == "-race" }) {
		t.Skip("only with go test -race")
	}
	out, passed := runInner(t, "races")
	if passed || !strings.Contains(out, "data race in a client") || !strings.Contains(out, "races).Acquire") {
		t.Errorf("want a failure that tells of the race:\n%s", out)
	}
}

func TestAnInconclusiveRunIsSkippedIfThatIsAllowed(t *testing.T) {
	t.Parallel()
	out, passed := runInner(t, "hangs-allowed")
	if !passed || !strings.Contains(out, "--- SKIP: TestInner/hangs-allowed/hasty") || !strings.Contains(out, "Inconclusive: ") {
		t.Errorf("want a skip that says why:\n%s", out)
	}
}

func TestASimulationThatCannotRunFailsIfItIsRequired(t *testing.T) {
	if out, passed := runInner(t, "real-only", "LOCKCHECK_REQUIRE=1"); passed || !strings.Contains(out, "nothing may be skipped") {
		t.Errorf("passed %v:\n%s", passed, out)
	}
}

func TestServersThatAreNotSimulatedPointToRun(t *testing.T) {
	t.Parallel()
	if out, _ := runInner(t, "postgres"); !strings.Contains(out, "postgres runs only in real time; test this with locktest.Run") {
		t.Errorf("want a skip that says what to do:\n%s", out)
	}
}

func TestWhatIsMissingIsSkippedUnlessItIsRequired(t *testing.T) {
	t.Parallel()
	out, passed := runInner(t, "no-servers")
	if !passed || !strings.Contains(out, "--- SKIP: TestInner/no-servers ") ||
		!strings.Contains(out, "fault partition affects the network, but the lock has no servers here: those of memory work only with its own clients (LOCKCHECK_REQUIRE=1 makes this a failure)") {
		t.Errorf("want a skip that says why:\n%s", out)
	}
	out, passed = runInner(t, "no-servers", "LOCKCHECK_REQUIRE=1")
	if passed || !strings.Contains(out, "LOCKCHECK_REQUIRE is set: nothing may be skipped") {
		t.Errorf("want a failure that says why:\n%s", out)
	}
	out, passed = runInner(t, "everybody", "PATH=/nonexistent")
	if !strings.Contains(out, "the lock needs redis") {
		t.Skip("redis is installed where it is found without PATH")
	}
	if !passed || !strings.Contains(out, "--- SKIP: TestInner/everybody ") {
		t.Errorf("want a skip where the server is missing:\n%s", out)
	}
}

func TestTheTestsTimeIsKept(t *testing.T) {
	t.Parallel()
	out, passed := runInner(t, "overtime")
	if passed || !strings.Contains(out, "give it more with go test -timeout") || strings.Contains(out, "panic: test timed out") {
		t.Errorf("want a run that ends in order before the time does:\n%s", out)
	}
}

// TestNothingIsLeftBehind also covers a test that is killed during a run.
func TestNothingIsLeftBehind(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/environ"); err != nil {
		t.Skip("processes are found by their environment in /proc")
	}
	for _, killed := range []bool{false, true} {
		t.Run(fmt.Sprintf("killed=%v", killed), func(t *testing.T) {
			dir := t.TempDir()
			if killed {
				cmd := innerCommand(t.Context(), "overtime", "TMPDIR="+dir)
				cmd.Args = append(cmd.Args, "-test.timeout=0") // the run must last until it is killed
				if err := cmd.Start(); err != nil {
					t.Fatal(err)
				}
				running := await(t, func() bool { return len(processesIn(t, dir)) > 3 }) // clients, a server, the guard
				err := errors.Join(cmd.Process.Kill(), cmd.Wait())
				if !running {
					t.Fatalf("no clients were started (%v)", err)
				}
			} else if out, _ := runInner(t, "no-owner-check", "TMPDIR="+dir); !strings.Contains(out, "believes it holds") {
				t.Fatalf("want a violation:\n%s", out)
			}
			await(t, func() bool {
				left, err := filepath.Glob(filepath.Join(dir, "lockcheck-*"))
				return err == nil && len(left) == 0 && len(processesIn(t, dir)) == 0
			})
			left, err := os.ReadDir(dir)
			if err != nil {
				t.Fatal(err)
			}
			if ps := processesIn(t, dir); len(left)+len(ps) > 0 {
				t.Errorf("left behind: files %v, processes %v", left, ps)
			}
		})
	}
}

// await waits until done returns true, up to a limit, and reports if it did.
func await(t *testing.T, done func() bool) bool {
	t.Helper()
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if done() {
			return true
		}
	}
	return false
}

// processesIn returns the processes whose temporary directory is dir.
func processesIn(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, f := range files {
		env, err := os.ReadFile(f)
		if err == nil && slices.Contains(strings.Split(string(env), "\x00"), "TMPDIR="+dir) {
			found = append(found, filepath.Base(filepath.Dir(f)))
		}
	}
	return found
}

func TestARunCanBeKept(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	out, _ := runInner(t, "everybody", "LOCKCHECK_OUT="+dir)
	runs, err := filepath.Glob(filepath.Join(dir, "*", "report.txt"))
	if err != nil || len(runs) != 1 {
		t.Fatalf("in %s are %v (%v), want one run's report:\n%s", dir, runs, err, out)
	}
	if !strings.Contains(out, filepath.Dir(runs[0])) {
		t.Errorf("%s is not named:\n%s", filepath.Dir(runs[0]), out)
	}
}

// normal returns what a failure says below the diagram, without times and line breaks
// within paragraphs.
func normal(t *testing.T, out string) []byte {
	t.Helper()
	legend, end := strings.Index(out, "┃ believes it holds"), strings.Index(out, "--- FAIL")
	if legend < 0 || end < legend {
		t.Fatalf("not a report with a diagram:\n%s", out)
	}
	var b bytes.Buffer
	for _, paragraph := range regexp.MustCompile(`\n\s*\n`).Split(out[legend:end], -1)[1:] {
		paragraph = strings.Join(strings.Fields(paragraph), " ")
		paragraph = regexp.MustCompile(`\d+\.\d+ ms`).ReplaceAllString(paragraph, "T ms")
		paragraph = regexp.MustCompile(`v\d+\.\d+\.\d+`).ReplaceAllString(paragraph, "VERSION")
		b.WriteString(strings.ReplaceAll(paragraph, "go test -count=1 -race ", "go test -count=1 ") + "\n\n")
	}
	return append(bytes.TrimSpace(b.Bytes()), '\n')
}

func golden(t *testing.T, path string, got []byte) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s is other than it should be (-update rewrites it):\n%s\n\nwant:\n%s", path, got, want)
	}
}

func TestStrictFailsAPartialPass(t *testing.T) {
	t.Parallel()
	if out, passed := runInner(t, "strict"); passed || !strings.Contains(out, "Config.Strict demands a whole test") {
		t.Errorf("passed: %v\n%s", passed, out)
	}
}
