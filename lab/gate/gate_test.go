// Package gate_test guards the suite ci: it must fail each broken lock that this project keeps, and pass a
// correct one. The tests of `make gate` run bin/lockcheck in real time. One test needs no server: it judges the
// recorded history of the story that shows each flaw.
package gate_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

var (
	firstSeed  = flag.Int("seed", 1, "the first seed")
	seeds      = flag.Int("seeds", 1, "how many seeds each lock gets at least")
	records    = flag.Bool("record", false, "replace the stories (TestBrokenLocksFail) and the histories (TestDecidingStories) in testdata/deciding")
	updates    = flag.Bool("update", false, "rewrite testdata/deciding.txt")
	production = flag.Duration("production-ttl", 0, "the lease at which broken locks must fail too")
	named      = flag.Bool("named", false, "also run --named on each broken lock, which must find no more than the stories")
)

const program = "../../bin/lockcheck"

// command returns lockcheck with arguments, for the lock.
func (l lock) command(t *testing.T, args ...string) *exec.Cmd {
	args = slices.Concat(args, []string{"--quiet", "--out", t.TempDir()}, l.flags)
	if l.backend != "" {
		args = append(args, "--backend", l.backend)
	}
	if l.client != "" {
		args = append(args, "--client", l.client)
	}
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "PYTHONPATH=../../clients/python")
	return cmd
}

// run returns what lockcheck prints, and its exit status.
func (l lock) run(t *testing.T, args ...string) (string, int) {
	t.Helper()
	cmd := l.command(t, args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// search runs a suite or a scenario until it reports the lock's flaw. It returns that run or nil, and what else
// lockcheck has reported.
func (l lock) search(t *testing.T, scenario string, flags ...string) (found *reports.Run, others string) {
	t.Helper()
	cmd := l.command(t, append([]string{"run", scenario, "--json"}, flags...)...)
	var log bytes.Buffer
	cmd.Stderr = &log
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for runs := json.NewDecoder(bufio.NewReader(out)); runs.More(); {
		r := new(reports.Run)
		switch err := runs.Decode(r); {
		case err != nil:
			t.Fatal(err)
		case found != nil:
		case r.Status == reports.Violation && l.flaw(r):
			found = r
			_ = cmd.Process.Signal(os.Interrupt) // it may have ended
		default:
			others += fmt.Sprintf("\n%s (%s; takes %q)", r.Headline(), r.Summary, r.Takes)
		}
	}
	if _ = cmd.Wait(); !slices.Contains([]int{0, 1, 130}, cmd.ProcessState.ExitCode()) { // the status says all
		t.Errorf("%v:%s\n%s", cmd.ProcessState, others, &log)
	}
	return found, others
}

// eachSeed runs a parallel subtest of the gate for each seed of a lock.
func eachSeed(t *testing.T, l lock, test func(t *testing.T, seed int)) {
	count := *seeds
	if slices.Contains(timed, l.name) {
		count = max(count, serverstest.TimedRuns)
	}
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		t.Run(fmt.Sprint(l.name, "/", seed), func(t *testing.T) {
			serverstest.Gate(t)
			t.Parallel()
			test(t, seed)
		})
	}
}

func TestBrokenLocksFail(t *testing.T) {
	t.Parallel()
	for _, l := range broken(t) {
		if slices.Contains(outOfReach, l.name) && !*named { // TestDecidingStories plays its scenario
			continue
		}
		eachSeed(t, l, func(t *testing.T, seed int) {
			searched := l
			if *production > 0 {
				searched.flags = append(slices.Clone(l.flags), "--production-ttl", production.String())
			}
			if *records {
				searched.flaw = func(r *reports.Run) bool { return l.flaw(r) && l.record(t, r) }
			}
			found, others := searched.search(t, "ci", "--seed", fmt.Sprint(seed))
			if l.safeAbove > 0 && *production > l.safeAbove {
				if found != nil {
					t.Errorf("a false alarm at lease %q: %s", found.AtLease, found.Headline())
				}
				return
			}
			if found != nil {
				t.Logf("ci: %s; takes %s; at lease %q; moves: %s%s", found.Primary().Identity(), found.Takes, found.AtLease, found.Summary, others)
			} else if !slices.Contains(outOfReach, l.name) {
				t.Errorf("ci does not show the flaw:%s", others)
			}
			if found != nil && !*named || *production > 0 {
				return
			}
			out, status := l.run(t, "run", "ci", "--named", "--fail-fast", "--seed", fmt.Sprint(seed))
			if t.Logf("--named: exit status %d", status); found == nil && status == 1 {
				t.Errorf("--named finds what ci does not:\n%s", out)
			}
		})
	}
}

func TestCorrectLocksPassTheWholePlan(t *testing.T) {
	t.Parallel()
	for _, l := range correct {
		eachSeed(t, l, func(t *testing.T, seed int) {
			out, status := l.run(t, "run", "ci", "--seed", fmt.Sprint(seed))
			if t.Log(out); status != 0 || !strings.Contains(out, "\nPassed: ") {
				t.Errorf("exit status %d", status)
			}
		})
	}
}

// A late grant is the defect of most locks on Redis, and must not hide a graver one.
func TestFailFastEndsWithTheGravestFinding(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	l := lock{backend: "redis", client: python + "testdata/dellock.py"}
	out, status := l.run(t, "run", "ci", "--fail-fast", "--seed", "2932643641")
	_, first, _ := strings.Cut(out, "trigger: ")
	if status != 1 || !strings.Contains(out, "\nFailed: ") || !strings.HasPrefix(first, "no fault") {
		t.Errorf("exit status %d:\n%s", status, out)
	}
}

func TestALeaseInWholeSecondsIsNoFlawAndHidesNone(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	l := lock{backend: "redis", client: python + "testdata/whole_seconds.py", flags: []string{"--production-ttl", "3s"}}
	if out, status := l.run(t, "run", "ci", "--seed", "1"); status != 0 || !strings.Contains(out, "so the search used 1s") {
		t.Errorf("exit status %d:\n%s", status, out)
	}
	l.client += " blind"
	l.flaw = cause(checker.ForeignRelease)
	if found, others := l.search(t, "ci", "--seed", "1"); found == nil || strings.Contains(others, "a lease of 0 ms") {
		t.Errorf("ci does not show the true flaw alone:%s", others)
	}
}

// The broken twin of this lock must still fail: see cases.
func TestALockThatSleepsUntilATimeOfDayGetsNoClockThatIsAhead(t *testing.T) {
	l := lock{name: "time-of-day", backend: "redis", client: python + "testdata/time_of_day.py ok"}
	eachSeed(t, l, func(t *testing.T, seed int) {
		l.expect(t, []string{"run", "ci", "--seed", fmt.Sprint(seed)}, 0, "a clock that is ahead")
	})
}

func TestALostSessionIsNotBlamedOnARelease(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	l := lock{backend: "postgres-session", client: python + "testdata/xact.py"}
	if out, status := l.run(t, "run", "testdata/second-release.yaml"); status != 0 {
		t.Errorf("exit status %d:\n%s", status, out)
	}
}

// Each lane of ZooKeeper starts a Java process, so its stories are the slowest to begin and to end.
func TestABudgetEndsTheSearchAndTheHeadlineSaysSo(t *testing.T) {
	serverstest.Gate(t)
	const budget = 20 * time.Second
	began := time.Now()
	out, status := lock{backend: "zookeeper"}.run(t, "run", "ci", "--seed", "1", "--budget", budget.String())
	t.Logf("a budget of %v took %v", budget, time.Since(began).Round(time.Second))
	if status != 0 || !strings.Contains(out, "\nPassed in part: only ") || strings.Contains(out, "safe") {
		t.Errorf("exit status %d:\n%s", status, out)
	}
}
