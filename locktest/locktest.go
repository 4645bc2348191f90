// Package locktest tests distributed locks written in Go, with go test.
//
//	func TestMyLock(t *testing.T) {
//		locktest.Run(t, locktest.Config{Lock: newMyLock, Servers: locktest.Redis})
//	}
//
//	func newMyLock(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
//		return mylock.Dial(env.URL(), env.TTL)
//	}
//
// [Run] starts real servers on this machine and runs each client of the lock in its
// own process. So a client can really be frozen, killed or cut off, with all its
// timers and keepalives. Run injects faults at the moments that matter, records
// every operation, and judges the record. A violation fails the test. The failure
// shows the verdict, the events that prove it, a diagram, and the command that
// repeats the run.
//
// # Clients are processes of the test binary
//
// A client is the test binary, run again for just the test that called Run, up to
// that call. So each client repeats whatever the test does before it calls Run.
// Keep that short and deterministic, and do not start anything there that clients
// should share. A TestMain is not needed; packages that have one call [Main] in it.
//
// # Skips, and continuous integration
//
// If a server is not installed, or a fault cannot be injected, the test is skipped
// with the reason. Set LOCKCHECK_REQUIRE=1 to make it fail instead. Results from
// the cache of go test prove nothing new, so use -count=1.
//
// # Libraries
//
// Only tests that import package etcdtest compile etcd. A scenario can run one of lockcheck's own
// clients beside yours, as with "as: {B: redis}". Run builds that client with the go command. If you
// vendor lockcheck, import its package backends/redis, backends/redlock or backends/partitioned instead.
//
// go-redis logs the connections that faults break. Its logging.Disable silences that for the whole test binary.
//
// # Environment
//
//	LOCKCHECK_REQUIRE=1  tests that would be skipped fail
//	LOCKCHECK_SEED=N     overrides Config.Seed, as the command in a failure does
//	LOCKCHECK_OUT=DIR    overrides Config.Out
//	LOCKCHECK_REAL=1     Simulate repeats a violation on real servers
package locktest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Config says what to test and how. Lock is required, and so is Servers or Server.
type Config struct {
	// Lock connects one client. It is called once in each client's process, and should give
	// up when ctx ends, after five seconds. The servers are new and empty. All clients
	// connect at the same time, so several of them may try to create the same thing there,
	// such as a table.
	Lock func(ctx context.Context, env Env) (Lock, error)
	// Servers names the servers that the lock needs.
	Servers Servers
	// Server describes a server of your own, in place of Servers, as the flag --server does: a command
	// such as "my-server --port {port} --data {dir}", a file with the field server, or the name of a
	// description that comes with lockcheck. It cannot run in [Simulate].
	Server string
	// Scenarios lists files, or names of built-in scenarios and suites (`lockcheck
	// list scenarios`). Each scenario is a subtest. Default: the suite "ci", which
	// generates stories for locks of any kind, in the subtest "stories".
	Scenarios []string

	// TTL is the lease to request, at least 1ms. If a server grants no less than a second,
	// the lease is a second. Default: the lease of each scenario, between 300ms and a few
	// seconds.
	TTL time.Duration
	// ProductionTTL is the lease that the lock has in production, such as 30*time.Second. A
	// failure of a generated story that depends on time is played again at this lease, or at a
	// shorter one that stands for it, and is only a note if that refutes it. Default: findings
	// stand at the lease at which they were made.
	ProductionTTL time.Duration
	// NoLease means that a grant ends only with its release or its session, like Postgres'
	// advisory locks. Otherwise a grant lasts for Env.TTL, counted from the call, unless
	// the lock is a Leaser.
	//
	// Without a lease, a holder that is frozen or cut off may keep the lock. Scenarios in
	// which another client should then get it are inconclusive. Leave them out, set
	// AllowInconclusive, or let the server end idle sessions.
	NoLease bool
	// KeepAlive means that a client renews its grants by itself, in the background, so that
	// a grant may last longer than its lease.
	KeepAlive bool
	// Exits means that a client ends its process on purpose when it loses a lock. Otherwise a
	// client that ends fails the test. Such a lock cannot run in [Simulate].
	Exits bool
	// Reentrant means that an actor may acquire a lock that it holds, and holds it until it
	// has released it as often.
	Reentrant bool
	// Permits makes the lock a semaphore: that many actors may hold a key at a time, each
	// with one permit. 0 means that it is none. A semaphore cannot be a [SharedLocker].
	Permits int
	// ReleasesOnClose means that the lock's method Close releases the locks of all its actors.
	// If Close returns nil, others must not have to wait for a lease to end.
	ReleasesOnClose bool
	// Cancellable lets stories cancel the context of a call, before the call and at each of its messages.
	// The caller must then hold the lock and know it, or the lock must end with its lease.
	Cancellable bool
	// ConfirmsRelease means that Release returns an error if the lock was gone from the servers.
	ConfirmsRelease bool
	// Durable means that grants and the order of tokens survive when the servers are killed and
	// start again with their data. [Redis] keeps no data: use the servers "redis-aof-always".
	Durable bool
	// Resource is the kind of resource that the lock protects. "unfenced" accepts
	// all writes; "fenced" rejects writes with an older token than it has seen. See
	// `lockcheck list resources`. Default: the scenario's.
	Resource string

	// Gate names the properties whose violation fails the test: "mutex", "lease",
	// "token", "fence", "state", "release", "liveness". Default: all but those that
	// the scenario excuses, because a correct lock may violate them there.
	Gate []string
	// AllowInconclusive skips a scenario that proved nothing. By default, such a
	// scenario fails.
	AllowInconclusive bool
	// Strict turns a pass into a failure if generated stories have left out more than a tenth
	// of their plan, as with a short Budget.
	Strict bool
	// Repeat is how many times to run each scenario. It stops at the first failed run.
	// Default: 1.
	Repeat int
	// Budget is how long to generate stories, in real time. By default, they end when
	// they have covered their plan. Even a short budget lasts until a story has a verdict.
	// For a named scenario, it is how long [Simulate] tries single faults and then pairs;
	// by default it tries single faults, for at most 5s.
	Budget time.Duration
	// Seed seeds all random choices; each repetition adds 1. Default: a new seed
	// for each Run.
	Seed int64
	// Out is the folder for the runs' folders. By default they are removed, or kept
	// as test artifacts with go test -artifacts.
	Out string
}

// Servers names the servers that a lock needs. It is the name of a backend;
// `lockcheck list backends` shows more than the constants below.
type Servers string

const (
	Redis     Servers = "redis"            // one Redis server
	Redlock   Servers = "redlock"          // five independent Redis servers
	Postgres  Servers = "postgres-session" // one PostgreSQL server
	NoServers Servers = "memory"           // none; network faults are left out

	// Etcd is a cluster of three etcd servers. If etcd is not installed, [Run] builds it with the
	// go command. Package etcdtest builds it into the test instead, which [Simulate] needs.
	Etcd Servers = "etcd"
)

// deadlineGrace is how long before the test's deadline the runs end, so that the test can
// clean up and report.
const deadlineGrace = 5 * time.Second

// Run tests the lock with generated stories or in each scenario, as subtests of t.
// Tests may call Run in parallel, but the runs then compete for this machine's processors.
// That can pause clients as a fault does, and a run that becomes too slow is inconclusive.
func Run(t *testing.T, c Config) {
	t.Helper()
	if process != nil {
		serveAs(t, c)
		return
	}
	s, err := newSuite(c)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	if lacksEtcd(s.Servers) {
		if s.spec.Bin["etcd"], err = etcdProgram(); err != nil {
			t.Fatalf("locktest: install etcd, or import %s: %v", etcdtestPackage, err)
		}
	}
	if err := s.spec.Available(); err != nil {
		s.skip(t, fmt.Sprintf("the lock needs %s: %v", s.Servers, err))
	}
	s.cache = servers.NewCache()
	t.Cleanup(func() {
		if err := s.cache.Close(); err != nil {
			t.Errorf("locktest: %v", err)
		}
	})
	ran, judged := false, false
	s.each(t, func(t *testing.T, u unit) {
		t.Helper()
		ran = true
		if !u.Scenario.For.Includes(s.spec.Backend.Name, s.spec.Backend.Traits) {
			s.skip(t, fmt.Sprintf("scenario %s is not meant for the servers %s: it is for %s", u.Scenario.Name, s.Servers, u.Scenario.For))
		}
		var err error
		if u.Spec.Client, err = clientCommand(t.Name()); err != nil {
			t.Fatalf("locktest: %v", err)
		}
		if err := u.CheckFaults(); err != nil {
			s.skip(t, err.Error())
		}
		judged = true
		if err := prepareOthers(u.Scenario); err != nil {
			t.Fatalf("locktest: %v", err)
		}
		if u.stories {
			s.tell(t, u.Spec)
		} else {
			s.run(t, u)
		}
	})
	if ran && !judged {
		t.Skip("nothing was tested: each scenario was skipped")
	}
}

// each runs a subtest for each unit. The scenarios that generated stories stand for run only if
// go test -run leaves the stories out, as it does to select one of them by name.
func (s *suite) each(t *testing.T, test func(*testing.T, unit)) {
	t.Helper()
	told := false
	for _, u := range s.units {
		if u.replaced && told {
			continue
		}
		t.Run(u.name(), func(t *testing.T) {
			t.Helper()
			told = told || u.stories
			test(t, u)
		})
	}
}

// serveAs finds the subtest that started this client process, and runs the client there.
func serveAs(t *testing.T, c Config) {
	s, err := newSuite(c)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	for _, u := range s.units {
		t.Run(u.name(), func(t *testing.T) {
			if t.Name() == process.test {
				leave(process.serve(c))
			}
		})
	}
}

// suite is what one call of Run tests.
type suite struct {
	Config
	spec  run.Spec // what all subtests share
	units []unit
	cache *servers.Cache
}

// unit is a subtest.
type unit struct {
	explore.Case
	stories  bool // its scenario is only the first of the generated stories
	several  bool // the scenario runs on several resources
	replaced bool // generated stories stand for it
}

func (u unit) name() string {
	if u.several {
		return u.Scenario.Name + "-" + u.Spec.Resource
	}
	return u.Scenario.Name
}

// newSuite checks the configuration.
func newSuite(c Config) (*suite, error) {
	s := &suite{Config: c}
	switch {
	case c.Lock == nil:
		return nil, errors.New("Config.Lock is nil: it must connect a client of your lock")
	case c.Servers == "" && c.Server == "":
		return nil, errors.New("Config.Servers is empty: use locktest.Redis, Etcd, Postgres, … or NoServers, or describe your own in Config.Server")
	case c.Servers != "" && c.Server != "":
		return nil, errors.New("Config.Servers and Config.Server are both set: leave out one of them")
	case c.TTL < 0:
		return nil, fmt.Errorf("Config.TTL is %v: it cannot be negative; use a lease such as 2*time.Second, or leave it out", c.TTL)
	case c.ProductionTTL != 0 && c.ProductionTTL < time.Millisecond:
		return nil, fmt.Errorf("Config.ProductionTTL is %v: it must be at least 1ms; use a lease such as 30*time.Second, or leave it out", c.ProductionTTL)
	case c.Permits < 0:
		return nil, fmt.Errorf("Config.Permits is %d: it cannot be negative", c.Permits)
	case c.Repeat < 0:
		return nil, fmt.Errorf("Config.Repeat is %d: it cannot be negative", c.Repeat)
	}
	if err := scenario.CheckProperties(c.Gate); err != nil {
		return nil, fmt.Errorf("Config.Gate: %w", err)
	}
	if _, err := resource.Find(c.Resource); err != nil && c.Resource != "" {
		return nil, fmt.Errorf("Config.Resource: %w", err)
	}
	var own *custom.Config
	if c.Server != "" {
		var err error
		if own, err = custom.Load(c.Server); err == nil {
			err = own.Complete(0)
		}
		if err != nil {
			return nil, fmt.Errorf("Config.Server: %w", err)
		}
		s.Servers = custom.Name
	}
	backend, err := custom.FindBackend(string(s.Servers), own)
	if err != nil {
		return nil, fmt.Errorf("Config.Servers: %w", err)
	}
	backend.Command = nil // the lock under test is the client
	if seed := os.Getenv("LOCKCHECK_SEED"); seed != "" {
		if s.Seed, err = strconv.ParseInt(seed, 10, 64); err != nil {
			return nil, fmt.Errorf("LOCKCHECK_SEED=%s: it must be a whole number", seed)
		}
	}
	if s.Seed == 0 {
		s.Seed = int64(rand.Uint32())
	}
	s.Out = cmp.Or(os.Getenv("LOCKCHECK_OUT"), s.Out)
	s.spec = run.Spec{Backend: backend, Server: own, TTL: s.TTL, ProductionTTL: s.ProductionTTL, Seed: s.Seed, Gate: s.Gate, Bin: map[string]string{}}
	if process == nil { // a client writes no report
		s.spec.Libraries = libraries(backend)
	}
	return s, s.load()
}

// load finds and checks the scenarios.
func (s *suite) load() error {
	names := s.Scenarios
	if len(names) == 0 {
		names = []string{"ci"}
	}
	named := slices.DeleteFunc(slices.Clone(names), scenarios.Generates)
	all, err := scenario.Load(named, s.TTL)
	if err != nil {
		return fmt.Errorf("Config.Scenarios: %w", err)
	}
	for _, sc := range all {
		s.add(unit{}, sc)
	}
	if len(named) < len(names) {
		s.add(unit{stories: true}, moves.Opening())
	}
	replaced, err := scenario.Load(slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !scenarios.Generates(name) }), s.TTL)
	if err != nil {
		return fmt.Errorf("Config.Scenarios: %w", err)
	}
	for _, sc := range replaced {
		if !slices.ContainsFunc(all, func(other *scenarios.Scenario) bool { return other.Name == sc.Name }) {
			s.add(unit{replaced: true}, sc)
		}
	}
	return nil
}

// add adds a unit like u for each resource of a scenario.
func (s *suite) add(u unit, sc *scenarios.Scenario) {
	u.Case = explore.Case{Scenario: sc, Spec: s.spec}
	on := sc.Resources
	if u.stories {
		on = []string{scenario.StoriesResource(s.spec.Backend)}
	}
	if s.Resource != "" || len(on) == 0 {
		on = []string{s.Resource}
	}
	u.several = len(on) > 1
	for _, u.Spec.Resource = range on {
		s.units = append(s.units, u)
	}
}

// skip skips the test, or fails it if skipping is forbidden.
func (s *suite) skip(t *testing.T, why string) {
	t.Helper()
	if required() {
		t.Fatalf("%s; LOCKCHECK_REQUIRE is set: nothing may be skipped", why)
	}
	t.Skipf("%s (LOCKCHECK_REQUIRE=1 makes this a failure)", why)
}

func required() bool {
	on, err := strconv.ParseBool(os.Getenv("LOCKCHECK_REQUIRE"))
	return on || err != nil && os.Getenv("LOCKCHECK_REQUIRE") != ""
}

const (
	outOfTime = "the test ran out of time before all runs were made: give it more with go test -timeout"
	raceFound = "the race detector found a data race in a client:\n%s"
)

// inTime returns a context that ends shortly before the test's deadline.
func inTime(t *testing.T) (context.Context, context.CancelFunc) {
	if end, ok := t.Deadline(); ok {
		return context.WithDeadline(t.Context(), end.Add(-deadlineGrace))
	}
	return context.WithCancel(t.Context())
}

// test returns a test with the settings that all kinds share, and whether its folder is kept.
func (s *suite) test(t *testing.T) (_ explore.Test, kept bool) {
	t.Helper()
	out, kept, err := s.folder(t)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	test := explore.Test{Cache: s.cache, Out: out, Serve: s.serve, Command: func(c explore.Case) string { return repeatCommand(t.Name(), c.Spec.Seed) }}
	return test, kept
}

// end ends the test unless the result is a pass. text says why.
func (s *suite) end(t *testing.T, result *explore.Result, text string) {
	t.Helper()
	switch status := result.Status(); {
	case status == reports.Pass:
	case status == reports.Inconclusive && s.AllowInconclusive:
		t.Skip(text)
	default:
		t.Fatal(text)
	}
}

// run repeats a scenario as configured, and reports the first run that fails.
func (s *suite) run(t *testing.T, u unit) {
	t.Helper()
	test, kept := s.test(t)
	ctx, cancel := inTime(t)
	defer cancel()
	var runs int
	var last *reports.Run
	test.Cases, test.Repeats, test.Parallel, test.FailFast, test.Patient = []explore.Case{u.Case}, max(s.Repeat, 1), 1, true, true
	test.OnRun = func(trial *explore.Trial) {
		runs, last = runs+1, trial.Run
		race, err := races(last.Dir)
		if err != nil {
			t.Errorf("locktest: %v", err)
		}
		if race != "" {
			t.Errorf(raceFound, race)
		}
	}
	result, err := test.Run(ctx, scenario.Test)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	for _, r := range result.TooSlow {
		t.Logf("repeated with a longer lease, because the machine was too slow for %v", r.TTL)
	}
	if len(result.Doubts) > 0 && last != nil && last.Status == reports.Pass {
		s.end(t, result, strings.Join(result.Doubts, "; "))
	}
	if last == nil || last.Status == reports.Pass {
		if runs < test.Repeats {
			t.Fatalf("%s (%d of %d runs made)", outOfTime, runs, test.Repeats)
		}
		t.Logf("%d of %d: %s; seed %d%s", runs, runs, strings.TrimSuffix(last.Headline(), "."), s.Seed, s.with())
		return
	}
	text, err := reportText(last, kept)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	if ctx.Err() != nil && t.Context().Err() == nil {
		text = outOfTime + "\n" + text
	}
	s.end(t, result, text)
}

// folder returns the folder for the runs, and whether it is kept.
func (s *suite) folder(t *testing.T) (dir string, kept bool, err error) {
	if s.Out != "" {
		dir, err = filepath.Abs(s.Out)
		return dir, true, err
	}
	if artifacts() {
		return t.ArtifactDir(), true, nil
	}
	// Not t.TempDir: a killed test would leave it behind.
	if dir, err = guard.TempDir(); err != nil {
		return "", false, err
	}
	t.Cleanup(func() {
		if err := guard.RemoveDir(dir); err != nil {
			t.Errorf("locktest: remove the runs' folder: %v", err)
		}
	})
	return dir, false, nil
}
