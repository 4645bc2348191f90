package gate_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/lab/mutants"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// lock is a client with its servers. Paths are relative to this folder.
type lock struct {
	name, backend, client string
	flags                 []string
	scenario              string                  // one that shows the flaw, or ""
	flaw                  func(*reports.Run) bool // whether a violation shows the lock's own flaw
	safeAbove             time.Duration           // the flaw cannot occur with a lease above this; 0 means that no lease is safe
}

const python = "/usr/bin/python3 -B "

// cause accepts a violation with a cause.
func cause(name string) func(*reports.Run) bool {
	return func(r *reports.Run) bool { return r.Primary().Cause == name }
}

// violated accepts a violation of a property.
func violated(property string) func(*reports.Run) bool {
	return func(r *reports.Run) bool { return r.Primary().Name == property }
}

// anyFlaw is for a lock that differs from a correct one only in its flaw.
func anyFlaw(*reports.Run) bool { return true }

// cases are locks that a gate can easily pass by mistake.
var cases = []lock{
	{name: "short-lease", backend: "redis", client: python + "testdata/short_lease.py", flaw: cause(checker.UsedUp)},
	{name: "release-frees-nothing", backend: "redis", client: python + "testdata/release_frees_nothing.py", flaw: cause(checker.NotReleased)},
	{name: "starts-without-server", backend: "redis", client: python + "testdata/starts_without_server.py", flaw: cause(checker.GrantedTwice)},
	{name: "untold", backend: "etcd", client: python + "testdata/etcd_lock.py untold", flaw: cause(checker.HeldWhileCut)},
	{name: "forgets", backend: "etcd", client: python + "testdata/etcd_lock.py forgets", flaw: cause(checker.NeverFreed)},
	{name: "dellock", backend: "redis", client: python + "testdata/dellock.py", flaw: cause(checker.ForeignRelease)},
	{name: "wipes-at-start", backend: "redis", client: python + "testdata/wipes_at_start.py", flaw: cause(checker.GrantedTwice)},
	{name: "miscounts", backend: "redis", client: python + "testdata/miscounts.py", flaw: cause(checker.NotRenewed)},
	{name: "shared-buckets", backend: "redis", client: python + "testdata/shared_buckets.py", flaw: violated(checker.Liveness)},
	{name: "renews-dead-readers", backend: "redis", client: python + "testdata/renews_dead_readers.py", flaw: cause(checker.KeptForDead)},
	{name: "shedlock-1493", backend: "redis", client: python + "testdata/shedlock_1493.py", flaw: cause(checker.HolderRefused)},
	{name: "retries-on-timeout", backend: "redis", client: python + "testdata/retries_on_timeout.py", flaw: cause(checker.StillTaken)},
	{name: "curator-495", backend: "zookeeper", client: python + "testdata/curator_495.py", flaw: cause(checker.CallHangs)},
	{name: "pinned", backend: "redis-sentinel", client: redisPy + " pinned", flaw: cause(checker.EndlessErrors)},
	{name: "ignores-wait", backend: "redis-replicated", client: python + "testdata/waits_for_replica.py ignores", flaw: cause(checker.GrantedTwice)},
	{name: "keeps-unconfirmed", backend: "redis-replicated", client: python + "testdata/waits_for_replica.py keeps", flaw: cause(checker.NeverFreed)},
	{name: "renews-lost-grant", backend: "redis-replicated", client: python + "testdata/trusts_its_lease.py renew", flaw: cause(checker.LostRenewed)},
	{name: "releases-lost-grant", backend: "redis-replicated", client: python + "testdata/trusts_its_lease.py release", flaw: cause(checker.ForeignRelease)},
	{name: "watchdog-gives-up", backend: "redis", client: python + "testdata/watchdog_gives_up.py", flaw: cause(checker.NotRenewed)},
	{name: "stale-thread", backend: "redis", client: python + "testdata/roommates.py stale-thread", flaw: cause(checker.NotRenewed)},
	{name: "local-buckets", backend: "redis", client: python + "testdata/roommates.py local-buckets", flaw: violated(checker.Liveness)},
	{name: "spring-3445", backend: "postgres-lease", client: python + "testdata/spring_3445.py", flaw: cause(checker.ReleaseThrows)},
	{name: "never-rolls-back", backend: "postgres-lease", client: python + "testdata/sql_errors.py never-rolls-back", flaw: cause(checker.EndlessErrors)},
	{name: "keeps-session", backend: "postgres-session", client: python + "testdata/sql_errors.py keeps-session", flaw: cause(checker.NeverFreed)},
	{name: "swallows-cancellation", backend: "redis", client: python + "testdata/swallows_cancellation.py", flaw: cause(checker.Swallowed)},
	{name: "time-of-day", backend: "redis", client: python + "testdata/time_of_day.py", flaw: anyFlaw},
}

// correct has the locks that must pass.
var correct = []lock{
	{name: "starts-without-server", backend: "redis", client: python + "testdata/starts_without_server.py ok"},
	{name: "short-lease", backend: "redis", client: python + "testdata/short_lease.py ok"},
	{name: "release-frees-nothing", backend: "redis", client: python + "testdata/release_frees_nothing.py ok"},
	{name: "shared-buckets", backend: "redis", client: python + "testdata/shared_buckets.py ok"},
	{name: "renews-dead-readers", backend: "redis", client: python + "testdata/renews_dead_readers.py ok"},
	{name: "shedlock-1493", backend: "redis", client: python + "testdata/shedlock_1493.py ok"},
	{name: "retries-on-timeout", backend: "redis", client: python + "testdata/retries_on_timeout.py ok"},
	{name: "curator-495", backend: "zookeeper", client: python + "testdata/curator_495.py ok"},
	{name: "spring-3445", backend: "postgres-lease", client: python + "testdata/spring_3445.py ok"},
	{name: "never-rolls-back", backend: "postgres-lease", client: python + "testdata/sql_errors.py never-rolls-back ok"},
	{name: "keeps-session", backend: "postgres-session", client: python + "testdata/sql_errors.py keeps-session ok"},
	{name: "watchdog-gives-up", backend: "redis", client: python + "testdata/watchdog_gives_up.py ok"},
	{name: "roommates", backend: "redis", client: python + "testdata/roommates.py ok"},
	{name: "waits-for-replica", backend: "redis-replicated", client: python + "testdata/waits_for_replica.py"},
	{name: "swallows-cancellation", backend: "redis", client: python + "testdata/swallows_cancellation.py ok"},
	undisturbed("keepalive", ""),
	undisturbed("pooled", ""),
	{name: "mishaps", backend: "redis", client: python + "testdata/mishaps.py ok"},
	{name: "etcd-lock", backend: "etcd", client: python + "testdata/etcd_lock.py ok"},
	{name: "python-starter", backend: "etcd", client: python + "../../clients/python/my_lock.py"},
	{name: "redis", backend: "redis"},
	{name: "postgres-session", backend: "postgres-session"},
	{name: "postgres-lease", backend: "postgres-lease"},
	{name: "correct-etcd", backend: "etcd", client: program + " mutant correct-etcd"},
}

// libraries are published locks with a defect that docs/findings.md describes.
var libraries = []lock{
	{name: "redis-py", backend: "redis", client: python + "../../clients/python/redis_lock.py", flaw: cause(checker.LateAnswer), safeAbove: 5 * time.Second}, // its socket timeout
	{name: "etcd", backend: "etcd", flaw: cause(checker.HeldWhileCut)},
	{name: "redis-semaphore", backend: "redis", client: "node ../../clients/node/redis-semaphore.js", flaw: cause(checker.HeldWhileCut)},
	{name: "sesame-redlock", backend: "redis", client: "node ../../clients/node/sesame-redlock.js", flaw: cause(checker.HeldWhileCut)},
}

// broken returns all broken locks that are programs. Package reported has the others.
func broken(t *testing.T) []lock {
	all := slices.Concat(cases, needNoFault, needMishap, libraries)
	for _, m := range slices.Concat(mutants.All(), mutants.Published()) {
		all = append(all, lock{name: m.Name, backend: m.Backend(), client: program + " mutant " + m.Name, scenario: m.Scenario, flaw: anyFlaw})
	}
	stories, _ := filepath.Glob("../mutants/testdata/locks/*.yaml")
	if len(stories) == 0 {
		t.Fatal("the locks of package mutants have moved")
	}
	for _, file := range stories {
		sc, err := scenarios.Load(file)
		if err != nil {
			t.Fatal(err)
		}
		stem := strings.TrimSuffix(file, ".yaml")
		all = append(all, lock{name: filepath.Base(stem), backend: sc.For.Backends[0], client: python + stem + ".py", flaw: violated(sc.Violates)})
	}
	return all
}

// outOfReach has the flaws that only the scenario of their public report shows. They need data in the lock's
// database, two names with the same hash, or a measurement of time.
var outOfReach = []string{"commit-after-unlock", "lock-name-is-crc32", measured}

// measured is the lock whose flaw violates no property. A test of package trackrecord measures that flaw.
const measured = "timed-out-acquire-taken-as-refused"

// violating returns the broken locks that have a deciding story.
func violating(t *testing.T) []lock {
	return slices.DeleteFunc(broken(t), func(l lock) bool { return l.name == measured })
}

// timed has the locks whose search depends on timing: the flaw needs an order that a story cannot force, or it lasts
// for less than a second. The gate plays each of them with several seeds.
var timed = []string{
	"acquire-get-then-set", "release-get-then-delete", "takeover_race", "quorum-without-majority", "starts-without-server", "etcd",
}
