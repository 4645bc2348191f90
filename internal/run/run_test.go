package run_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestMain(m *testing.M) {
	selfexec.Main() // the test binary also runs as the clients and servers of its runs
	guardtest.Main(m)
}

func options(t *testing.T, backend string) run.Options {
	t.Helper()
	b, err := backends.Find(backend)
	if err != nil {
		t.Fatal(err)
	}
	if b.Servers != nil {
		for _, s := range b.Servers(backends.Options{}) {
			if _, err := servers.Find(t.Context(), s.Software, ""); err != nil {
				t.Skipf("%s: %v", s.Software, err)
			}
		}
	}
	return run.Options{Spec: run.Spec{Backend: b, TTL: 200 * time.Millisecond, Seed: 1}, Player: player.Player{}, Repeat: 1, Out: t.TempDir()}
}

func parse(t *testing.T, text string) *scenarios.Scenario {
	t.Helper()
	sc, err := scenarios.Parse("test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return sc
}

func runOnce(t *testing.T, sc *scenarios.Scenario, o run.Options) (*reports.Run, []history.Event) {
	t.Helper()
	r, err := run.Run(t.Context(), sc, o)
	if err != nil {
		t.Fatal(err)
	}
	return r, eventsOf(t, r.Dir)
}

func eventsOf(t *testing.T, dir string) []history.Event {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	var events []history.Event
	for line := range bytes.Lines(text) {
		var e history.Event
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatal(err)
		}
		events = append(events, e)
	}
	return events
}

// faults returns the events of the nemesis, such as "pause ok c1".
func faults(events []history.Event) []string {
	var all []string
	for _, e := range events {
		if e.Process != history.Nemesis {
			continue
		}
		var v struct {
			Fault string   `json:"fault"`
			On    []string `json:"on"`
		}
		_ = json.Unmarshal(e.Value, &v) // other values name no targets
		all = append(all, strings.Join(append([]string{e.F, string(e.Type)}, v.On...), " "))
	}
	return all
}

const head = "name: test\nworkload: {clients: 3, wait: 2 ttl, work: 0.2 ttl, think: 2ms, check: true, for: 6 ttl}\n"

// The control: without faults nothing is violated.
func TestAWorkloadWithoutFaultsIsClean(t *testing.T) {
	for _, backend := range []string{"memory", "redis"} {
		for _, body := range []string{"write", "rmw"} {
			t.Run(backend+" "+body, func(t *testing.T) {
				sc := parse(t, "name: test\nworkload: {clients: 4, keys: 2, work: 100ms, renew: 40ms, body: "+body+", operations: 40}\n")
				o := options(t, backend)
				o.TTL = 5 * time.Second // on a busy machine, clients wait long
				r, events := runOnce(t, sc, o)
				if r.Status != reports.Pass {
					t.Errorf("status %s: %v", r.Status, r.Reasons)
				}
				acquires := 0
				for _, e := range events {
					if e.F == history.Acquire && e.Type == history.Invoke {
						acquires++
					}
				}
				if acquires != 40 {
					t.Errorf("%d acquires, want 40", acquires)
				}
			})
		}
	}
}

// The history of a workload shows the effect of a fault, such as the late write of a
// frozen holder, and the client's operation for each write.
func TestWorkloads(t *testing.T) {
	for _, c := range []struct {
		name, workload, nemesis string
		violated                string
	}{
		{"without a fault", "{clients: 4, keys: 2, wait: 2 ttl, work: 0.02 ttl, renew: 0.008 ttl, check: true, body: rmw, for: 4 ttl}", "", ""},
		{"as fast as they can", "{clients: 3, wait: 2 ttl, for: 2 ttl}", "", ""},
		{"a holder is frozen", "{clients: 3, wait: 4 ttl, work: 0.5 ttl, for: 6 ttl}", "nemesis: [{fault: pause, on: holder, when: grant, for: 3 ttl}]\n", "mutex fence"},
		{"a holder is killed", "{clients: 3, wait: 4 ttl, work: 0.5 ttl, for: 4 ttl}", "nemesis: [{fault: kill, on: holder, at: 1 ttl}]\n", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := options(t, "redis")
			o.TTL = time.Second
			o.Gate = []string{"mutex", "lease", "fence", "release"}
			sc := parse(t, "name: test\nworkload: "+c.workload+"\n"+c.nemesis)
			r, events := runOnce(t, sc, o)
			if got := strings.Join(r.Violated(), " "); got != c.violated || r.Status == reports.Inconclusive {
				t.Errorf("violated: %q, want %q; status %s %v", got, c.violated, r.Status, r.Reasons)
			}
			if r.Grants < 5 {
				t.Errorf("%d grants", r.Grants)
			}
			for _, e := range events {
				if e.Process != history.Resource {
					continue
				}
				if e.Op == nil || events[*e.Op].Process != e.Client || events[*e.Op].F != e.F || events[*e.Op].Type != history.Invoke {
					t.Fatalf("%v is of no operation of its client", e)
				}
			}
		})
	}
}

// A holder is frozen between its check and its write until another client has
// written. The holder delays its write until the fault is in effect.
func TestAPauseOnACheckIsAlwaysHarmful(t *testing.T) {
	sc := parse(t, head+"nemesis: [{fault: pause, on: holder, when: check, nth: 5, for: 5 ttl, until: write}]\n")
	for range 5 {
		o := options(t, "redis")
		o.Gate = []string{"mutex", "lease", "fence"}
		r, events := runOnce(t, sc, o)
		if got := r.Violated(); strings.Join(got, " ") != "mutex fence" {
			t.Errorf("violated: %v, status %s %v; want mutex and fence", got, r.Status, r.Reasons)
		}
		all := faults(events)
		if len(all) != 4 || all[0][:12] != "pause invoke" || all[1] != "pause ok"+all[0][12:] || all[2][:9] != "heal info" {
			t.Errorf("the nemesis did %v", all)
		}
	}
}

// K2 in short: a Redlock client is frozen past its lease after three of five
// servers have answered. When it resumes, it knows that it is too late.
func TestAPauseAfterSomeAnswersComesDuringTheAcquire(t *testing.T) {
	o := options(t, "redlock")
	o.Gate = []string{"mutex", "lease"} // a busy machine affects liveness
	for answers := 1; answers <= 5; answers++ {
		sc := parse(t, fmt.Sprintf(`name: test
clients: [A, B]
nemesis: [{fault: pause, on: A, when: acquire, by: A, answers: %d, for: 1.5 ttl}]
steps:
  - {client: A, do: acquire, within: 0s, refused: true}
  - {client: B, do: acquire}
  - {client: B, do: release}
`, answers))
		var r *reports.Run
		var events []history.Event
		// On a busy machine the client gives a server up before it has answered, so that
		// its acquire ends before the pause or succeeds after it: the run must say so. With a
		// longer lease, the client is more patient.
		for o.TTL = 200 * time.Millisecond; o.TTL < 4*time.Second; o.TTL *= 2 {
			if r, events = runOnce(t, sc, o); r.Status != reports.Inconclusive {
				break
			}
		}
		if r.Status != reports.Pass {
			t.Errorf("after %d answers: status %s: %v", answers, r.Status, r.Reasons)
		}
		if all := faults(events); len(all) != 4 || all[1] != "pause ok A" {
			t.Errorf("after %d answers: the nemesis did %v", answers, all)
		}
	}
}

// A nemesis also works with steps, and each entry must take effect.
func TestStepsUnderANemesis(t *testing.T) {
	const steps = `
clients: [A, B]
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: of-A, may_fail: true}
  - {client: A, do: release, may_fail: true}
  - {client: B, do: acquire, within: 5s}
  - {client: B, do: release}
`
	for _, c := range []struct {
		name, entry string
		status      reports.Status
		reason      string
	}{
		{"before the write", "{fault: pause, on: A, when: before-write, for: 0.2 ttl}", reports.Pass, ""},
		{"after a number of operations", "{fault: pause, on: B, when: operation, nth: 2, for: 0.2 ttl}", reports.Pass, ""},
		{"its moment never comes", "{fault: pause, on: A, when: before-renew}", reports.Inconclusive, "before-renew) did not occur 1 times"},
		{"too many answers", "{fault: pause, on: A, when: acquire, answers: 2}", reports.Inconclusive, "wait for 2 responses to A: it only asks 1 servers"},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := options(t, "redis")
			o.Gate = []string{"mutex", "lease"}
			r, events := runOnce(t, parse(t, "name: test\nnemesis: ["+c.entry+"]"+steps), o)
			if r.Status != c.status || !strings.Contains(strings.Join(r.Reasons, " "), c.reason) {
				t.Errorf("status %s: %v; want %s: %q\n%v", r.Status, r.Reasons, c.status, c.reason, faults(events))
			}
		})
	}
}

func TestFaultsFindTheirTargets(t *testing.T) {
	for _, c := range []struct{ name, entry, want string }{
		{"servers", "{fault: pause, on: servers, at: 0.5 ttl, for: 0.5 ttl}", "pause ok redis"},
		{"clients", "{fault: pause, on: clients, at: 0.5 ttl, for: 0.5 ttl}", "pause ok c1 c2 c3"},
		{"a name", "{fault: pause, on: c2, when: write, nth: 3, for: 0.5 ttl}", "pause ok c2"},
		{"the resource", "{fault: latency, on: resource, with: {delay: 5ms}, at: 0s, for: 1 ttl}", "latency ok resource"},
		{"primary", "{fault: partition, on: primary, at: 0.5 ttl, for: 0.5 ttl}", "partition ok redis"},
		{"a clock", "{fault: clock, on: servers, with: {jump: 3 ttl}, when: grant, nth: 4, for: 1 ttl}", "clock ok redis"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if strings.HasPrefix(c.want, "clock") {
				k, err := nemesis.Find("clock")
				if err != nil {
					t.Fatal(err)
				}
				if err := k.Available(); err != nil {
					t.Skip(err)
				}
			}
			r, events := runOnce(t, parse(t, head+"nemesis:\n  - "+c.entry+"\n"), options(t, "redis"))
			if r.Status == reports.Inconclusive || r.Status == reports.Error {
				t.Errorf("status %s: %v", r.Status, r.Reasons)
			}
			if all := faults(events); len(all) != 4 || all[1] != c.want {
				t.Errorf("the nemesis did %v, want %q", all, c.want)
			}
		})
	}
}

func TestWhatProvesNothingIsInconclusive(t *testing.T) {
	// The lease is long, so that a busy machine does not outlive it.
	const head = "name: test\nttl: 5s\nworkload: {clients: 3, wait: 2 ttl, work: 1ms, think: 2ms, check: true, operations: 20}\n"
	for _, c := range []struct{ name, text, reason string }{
		{"nobody contends", "name: t\nworkload: {clients: 2, wait: 0s, think: 200ms, operations: 1}\n", "the clients did not contend"},
		{"its moment never comes", head + "nemesis: [{fault: pause, on: holder, when: grant, nth: 100000, for: 100ms}]\n", "did not occur 100000 times"},
		{"no such target", head + "nemesis: [{fault: pause, on: holdr, at: 0s, for: 100ms}]\n", `no client and no server is named "holdr"`},
		{"no proof", head + "nemesis: [{fault: partition, on: c1, with: {peers: nobody}, at: 0s, for: 100ms}]\n", "no link leads to or from nobody"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, _ := runOnce(t, parse(t, c.text), options(t, "memory"))
			if r.Status != reports.Inconclusive || !strings.Contains(strings.Join(r.Reasons, " "), c.reason) {
				t.Errorf("status %s: %v; want inconclusive: %q", r.Status, r.Reasons, c.reason)
			}
		})
	}
}

// The folder of a run contains its random schedule and suffices to repeat it.
func TestARunIsReloaded(t *testing.T) {
	base, err := scenarios.Load("contention")
	if err != nil {
		t.Fatal(err)
	}
	o := options(t, "redis")
	o.Seed, o.Gate = 7, []string{"lease", "fence"}
	o.Faults = []run.Weighted{{Kind: "pause", Weight: 1}, {Kind: "partition", Weight: 1}}
	sc, err := run.Compose(base, o.Spec)
	if err != nil {
		t.Fatal(err)
	}
	first, _ := runOnce(t, base, o)
	again, err := run.Reload(first.Dir)
	if err != nil {
		t.Fatal(err)
	}
	if len(again.Scenario.Nemesis) != len(sc.Nemesis) || again.Spec.Seed != 7 || again.Spec.TTL != o.TTL ||
		again.Spec.Backend.Name != "redis" || len(again.Spec.Gate) != 2 || again.Run.Status != first.Status {
		t.Errorf("reloaded %+v", again.Spec)
	}
	if _, err := run.Reload(t.TempDir()); err == nil || !strings.Contains(err.Error(), "not a run's folder") {
		t.Errorf("an empty folder: %v", err)
	}
}

// An interrupt must heal the faults in effect. Otherwise the frozen server could
// neither answer nor end.
func TestAnInterruptHeals(t *testing.T) {
	sc := parse(t, strings.Replace(head, "6 ttl", "60s", 1)+"nemesis: [{fault: pause, on: servers, when: grant, nth: 2, for: 60s}, {fault: partition, on: c1, at: 0s, for: 60s}]\n")
	o := options(t, "redis")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		// Once the fault is in the history, it is in effect.
		for ctx.Err() == nil {
			files, _ := filepath.Glob(filepath.Join(o.Out, "*", "history.jsonl"))
			for _, f := range files {
				if text, _ := os.ReadFile(f); bytes.Contains(text, []byte(`"type":"ok","f":"pause"`)) {
					cancel()
				}
			}
			time.Sleep(5 * time.Millisecond)
		}
	}()
	r, err := run.Run(ctx, sc, o)
	if err != nil {
		t.Fatal(err)
	}
	healed := map[string]int{}
	for _, f := range faults(eventsOf(t, r.Dir)) {
		healed[strings.Join(strings.Fields(f)[:2], " ")]++
	}
	if healed["pause ok"] != 1 || healed["pause info"] != 1 || healed["partition info"] != 1 || healed["heal info"] != 2 {
		t.Errorf("the nemesis did %v", healed)
	}
	if reasons := strings.Join(r.Reasons, " "); !strings.Contains(reasons, "interrupted") {
		t.Errorf("reasons: %s", reasons)
	}
}

// Every available fault must take effect and be healed. Then a lock must be granted.
// These backends cover each software; `lockcheck faults --verify` tries all.
func TestEveryFaultTakesEffect(t *testing.T) {
	serverstest.Long(t)
	for _, backend := range []string{"redis-sentinel", "etcd", "pgbouncer-transaction-xact"} {
		t.Run(backend, func(t *testing.T) {
			o := options(t, backend)
			o.TTL = 5 * time.Second
			checks, err := run.VerifyFaults(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			seen := map[string]bool{}
			for _, c := range checks {
				seen[c.Fault] = true
				if !c.Effective && c.Unavailable == "" {
					t.Errorf("%s %v on %v: %s", c.Fault, c.With, c.Targets, c.Error)
				}
			}
			for _, name := range nemesis.Names() {
				if !seen[name] {
					t.Errorf("%s was not tried", name)
				}
			}
		})
	}
}

// An entry that is never triggered makes the run inconclusive, unless it was drawn at random.
func TestAnEntryThatWasNotInjected(t *testing.T) {
	sc := parse(t, head+`nemesis:
  - {fault: pause, on: servers, at: 1 ttl, for: 0.2 ttl}
  - {fault: pause, on: holder, when: grant, nth: 100000, for: 1 ttl}
`)
	const missed = "did not occur 100000 times"
	o := options(t, "redis")
	if r, _ := runOnce(t, sc, o); r.Status == reports.Pass || !strings.Contains(strings.Join(r.Reasons, " "), missed) {
		t.Errorf("status %s: %v", r.Status, r.Reasons)
	}
	o.Random = true
	r, _ := runOnce(t, sc, o)
	if r.Status == reports.Inconclusive || r.Status == reports.Error {
		t.Errorf("status %s: %v", r.Status, r.Reasons)
	}
	if !strings.Contains(strings.Join(r.Remarks, " "), missed) {
		t.Errorf("remarks: %v", r.Remarks)
	}
}

// A fault that no message of the lock has met shows nothing about the lock.
func TestAFaultMustHitAMessageIfItIsAwaited(t *testing.T) {
	const text = `
name: test
clients: [A, B]
steps:
  - {client: A, do: acquire}
  - {fault: partition, on: A, with: {peers: servers, direction: replies}}
  %s
  - {client: B, do: acquire, within: 5 ttl}
  - {heal: partition}
  - {await: A}
`
	for _, tt := range []struct {
		step   string
		status reports.Status
		reason string
	}{
		{"- {client: A, do: release, queue: true}\n  - {await: partition}", reports.Pass, ""},
		{"- {await: partition}\n  - {client: A, do: release, queue: true}", reports.Inconclusive, "hit no message"},
	} {
		r, _ := runOnce(t, parse(t, fmt.Sprintf(text, tt.step)), options(t, "redis"))
		if r.Status != tt.status || !strings.Contains(strings.Join(r.Reasons, "; "), tt.reason) {
			t.Errorf("%s: %s, %q, want %s, %q", tt.step, r.Status, r.Reasons, tt.status, tt.reason)
		}
	}
}

// fileLock returns options for the Python template: a lock without leases, whose clients
// cannot wait.
func fileLock(t *testing.T) run.Options {
	t.Helper()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip(err)
	}
	o := options(t, "memory")
	o.Client = []string{python, "../../clients/python/template.py"}
	return o
}

// A client that cannot wait for the lock tries again and again while the steps go on.
func TestAQueuedAcquireOfAClientThatCannotWait(t *testing.T) {
	r, events := runOnce(t, parse(t, `
name: test
clients: [A, B, C]
key: queued
steps:
  - {client: C, do: acquire, key: other}
  - {client: A, do: acquire}
  - {client: B, do: acquire, within: 20 ttl, queue: true}
  # A holds while it waits in vain for another lock.
  - {client: A, do: acquire, key: other, within: 0.5 ttl, refused: true}
  - {client: A, do: release}
  - {await: B}
`), fileLock(t))
	refused := 0
	for _, e := range events {
		if e.Process == "B" && e.F == history.Acquire && e.Type == history.Fail {
			refused++
		}
	}
	if r.Status != reports.Pass || r.Grants != 3 || refused == 0 {
		t.Errorf("%s: %q, %d grants, B was refused %d times", r.Status, r.Reasons, r.Grants, refused)
	}
}

// A lock without leases belongs to its holder for as long as that lives, even if it is frozen.
func TestALockWithoutLeasesMayStayTaken(t *testing.T) {
	r, _ := runOnce(t, parse(t, `
name: test
clients: [A, B]
key: kept
bound: 1 ttl
steps:
  - {client: A, do: acquire}
  - {fault: pause, on: A}
  - {client: B, do: acquire, within: 3 ttl}
  - {heal: pause}
`), fileLock(t))
	if r.Status != reports.Pass || !strings.Contains(strings.Join(r.Remarks, "; "), "A kept it, which is allowed") {
		t.Errorf("%s: %q, remarks %q", r.Status, r.Reasons, r.Remarks)
	}
}
