package mutants_test

import (
	"flag"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/mariadb"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/kinds/stories"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/lab/mutants"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

var storiesSeed = flag.Int64("stories", 0, "TestAdvice: judge the findings of 20 seconds of generated stories with this seed, instead of one scenario for each lock")

// Words of repairs.
const (
	deleteOwn   = "only if it still has the random value of your own grant"
	releaseOwn  = "in the same step that removes the lock"
	randomValue = "new random value"
	withExpiry  = "expiry in the same command"
	wholeLease  = "the whole lease that you report"
	deadline    = "deadline on the client"
	endHold     = "End the hold"
	renewOwn    = "Extend the lease only if"
	ifFree      = "only if nobody has it"
	serverToken = "the number that the server returned"
	fromRequest = "from the time of the request"
	sameName    = "from its key alone"
	wideNames   = "different keys different locks"
	majority    = "more than half of all servers"
	cleanUp     = "When an acquire fails or gives up"
	checkDelete = "Check and delete in one atomic step"
)

// remedy has the words of the repairs for a lock's flaw, and of those for other flaws that its code has too.
type remedy struct{ right, alsoTrue []string }

func right(words ...string) remedy { return remedy{right: words} }

// unwatched is a lock that also never reports a loss.
func unwatched(words ...string) remedy { return remedy{words, []string{deadline, endHold}} }

// remedies is model-labelled, from the source of each lock.
var remedies = map[string]remedy{
	"release-without-owner-check":       right(deleteOwn, releaseOwn),
	"release-get-then-delete":           right(checkDelete, releaseOwn),
	"release-retried-after-new-acquire": right(randomValue),
	"setnx-then-expire":                 right(withExpiry),
	"acquire-without-ttl":               right(withExpiry),
	"constant-value":                    right(randomValue),
	"get-equals-client-name":            right(randomValue),
	"ttl-truncated-to-zero":             {[]string{wholeLease}, []string{withExpiry}},
	"ttl-shorter-than-stated":           unwatched(wholeLease),
	"reaper-of-live-locks":              unwatched("Do not remove the lock of another client"),
	"loss-only-logged":                  right(deadline, endHold),
	"watchdog-recreates-lost-lock":      unwatched(renewOwn),
	"renew-without-owner-check":         unwatched(renewOwn),
	"renew-refusal-taken-as-success":    unwatched("as soon as a renewal is refused"),
	"watchdog-outlives-unlock":          {[]string{"Stop the renewals when the lock is released"}, []string{renewOwn}},
	"acquire-error-taken-as-success":    right("only if the server's answer says so"),
	"acquire-success-taken-as-error":    right(cleanUp),
	"set-without-nx":                    right(ifFree),
	"acquire-get-then-set":              right("Check and write in one atomic step"),
	"token-from-local-counter":          right(serverToken),
	"token-from-wall-clock":             right(serverToken),
	"token-per-client":                  right(serverToken),
	"constant-token":                    right(serverToken),
	"elapsed-time-not-counted":          right(fromRequest),
	"lock-name-per-client":              right(sameName),
	"expiry-by-client-clock":            right("Let the server's clock decide", "Leave the expiry to the server"),

	"quorum-of-reachable-nodes":        right(majority),
	"quorum-without-majority":          right(majority),
	"first-node-that-answers":          right(majority),
	"redlock-elapsed-time-not-counted": right(fromRequest),

	"wait-outlives-lease":             unwatched("while the client waits"),
	"timed-out-waiter-stays-in-queue": right(cleanUp),
	"queue-head-not-compared":         right(ifFree),

	"unlock-on-another-connection":   right("on one connection"),
	"session-lock-with-cached-state": right(deadline, endHold),
	"stacked-locks-released-once":    right("one unlock for each lock"),
	"unlock-before-work-is-done":     right("Keep the transaction open"),
	"key-hash-differs-per-process":   right(sameName),
	"lock-names-collide":             right(wideNames),

	"timed-out-acquire-taken-as-refused": right(cleanUp),
	"drift-added-to-validity":            right(deadline, fromRequest),
	"lock-name-is-crc32":                 right(wideNames),
	"commit-after-unlock":                right("Commit the protected transaction before"),
	"hands-over-before-work-ends":        right("until the work is done"),
	"timed-out-wait-goes-on":             right("cancel it on the server and unlock afterwards"),
	"dead-waiter-stays-in-queue":         right("each place in the queue an expiry"),

	"takeover_race":         right(checkDelete),
	"reentry_without_count": right("Count the acquires"),
	"scripts_loaded_once":   right("After NOSCRIPT"),
	"threads_share_owner":   right("not only the process"),
	"semaphore_expiry":      right("each holder its own expiry"),
}

// brokenLock is a client with a flaw, and a scenario that shows the flaw.
type brokenLock struct {
	name, backend string
	command       []string
	scenario      *scenarios.Scenario
}

func brokenLocks(t *testing.T) (all []brokenLock) {
	t.Helper()
	load := func(name string) *scenarios.Scenario {
		sc, err := scenarios.Load(name)
		if err != nil {
			t.Fatal(err)
		}
		return sc
	}
	for _, m := range slices.Concat(mutants.All(), mutants.Published()) {
		command, err := m.Command()
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, brokenLock{m.Name, m.Backend(), command, load(m.Scenario)})
	}
	pythons := []string{"/usr/bin/python3", "python3"}
	at := slices.IndexFunc(pythons, func(p string) bool { return exec.Command(p, "-c", "import redis, psycopg2").Run() == nil })
	if at < 0 {
		t.Skip("no python3 with redis and psycopg2: scripts/install-servers tests installs them")
	}
	adapter, _ := filepath.Abs("../../clients/python")
	locks, _ := filepath.Abs("testdata/locks")
	programs, _ := filepath.Glob(filepath.Join(locks, "*.py"))
	for _, program := range programs {
		stem := strings.TrimSuffix(program, ".py")
		story := load(stem + ".yaml") // as the suite ci has shrunk and saved it
		all = append(all, brokenLock{filepath.Base(stem), story.For.Backends[0], []string{"env", "PYTHONPATH=" + adapter, pythons[at], "-B", program}, story})
	}
	return all
}

// violations returns the runs in which the lock fails.
func (l brokenLock) violations(t *testing.T, cache *servers.Cache) (found []*reports.Run) {
	t.Helper()
	b, err := backends.Find(l.backend)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range b.Servers(backends.Options{}) {
		if _, err := servers.Find(t.Context(), s.Software, ""); err != nil {
			t.Skipf("%s is not installed here: %v", s.Software, err)
		}
	}
	note := func(r *reports.Run) {
		if r.Status == reports.Violation {
			found = append(found, r)
		}
	}
	spec := run.Spec{Backend: b, Resource: slices.Concat(l.scenario.Resources, []string{""})[0], Client: l.command, Seed: max(1, *storiesSeed)}
	test, part := explore.Test{Parallel: 1, Patient: true, Out: t.TempDir(), Cache: cache}, scenario.Test
	test.OnRun = func(trial *explore.Trial) { note(trial.Run) }
	// The suite ci does not look for the flaws of single reports.
	if *storiesSeed != 0 && !strings.HasPrefix(l.scenario.Name, "bug-") {
		spec.Resource = scenario.StoriesResource(b)
		test.Subjects, part = []run.Spec{spec}, stories.Options{Within: 20 * time.Second}.Test
	} else {
		test.Cases = []explore.Case{{Scenario: l.scenario, Spec: spec}}
	}
	if _, err := test.Run(t.Context(), part); err != nil {
		t.Fatal(err)
	}
	return found
}

// checkAdvice fails the test if the repair is wrong, and reports whether it is that for the lock's flaw.
func checkAdvice(t *testing.T, lock string, r *reports.Run) bool {
	t.Helper()
	want, advice := remedies[lock], r.Story().Advice
	has := func(words string) bool { return strings.Contains(advice, words) }
	t.Logf("%s: %s Repair: %s", r.Summary, r.Headline(), advice)
	if advice != "" && !slices.ContainsFunc(slices.Concat(want.right, want.alsoTrue), has) {
		t.Errorf("the repair is wrong: want one with %q", want.right)
	}
	return slices.ContainsFunc(want.right, has)
}

// The repair must be right for four locks in five, and wrong for none. A lock that a busy machine keeps
// from failing counts as one without advice.
func TestAdvice(t *testing.T) {
	cache := servers.NewCache()
	t.Cleanup(func() { cache.Close() })
	var mu sync.Mutex
	var tried int
	var unadvised []string
	t.Run("locks", func(t *testing.T) {
		for _, l := range brokenLocks(t) {
			t.Run(l.name, func(t *testing.T) {
				t.Parallel()
				advised := false
				for _, r := range l.violations(t, cache) {
					advised = checkAdvice(t, l.name, r) || advised
				}
				mu.Lock()
				defer mu.Unlock()
				if tried++; !advised {
					unadvised = append(unadvised, l.name)
				}
			})
		}
	})
	t.Logf("the repair is right for %d of %d locks; not for %v", tried-len(unadvised), tried, unadvised)
	if tried >= len(remedies) && 5*len(unadvised) > tried {
		t.Error("too few locks get the right repair")
	}
}
