package nemesis

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/nemesis/starve"
)

func init() { selfexec.Register("test-grower", grower) }

// grower starts a thread and a child for each line of input, and prints their ids.
func grower([]string) int {
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		tid := make(chan int)
		go func() {
			runtime.LockOSThread()
			tid <- threadID()
			time.Sleep(time.Hour) // the runtime would end a program whose goroutines all block
		}()
		child := exec.Command("sleep", "1000")
		if err := child.Start(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		fmt.Println(<-tid, child.Process.Pid)
	}
	return 0
}

// growing is a target that starts threads and children on request.
type growing struct {
	cmd *exec.Cmd
	in  io.Writer
	out *bufio.Reader
}

func (g *growing) Name() string         { return "A" }
func (g *growing) PIDs() ([]int, error) { return guard.Tree(g.cmd.Process.Pid) }

func startGrowing(t *testing.T) *growing {
	t.Helper()
	argv, err := selfexec.Command("test-grower")
	if err != nil {
		t.Fatal(err)
	}
	g := &growing{cmd: exec.Command(argv[0], argv[1:]...)}
	g.cmd.Stderr = os.Stderr
	if g.in, err = g.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := g.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	g.out = bufio.NewReader(out)
	if err := guard.Start(g.cmd); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { g.kill(t) })
	return g
}

func (g *growing) kill(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := guard.Kill(ctx, g.cmd); err != nil {
		t.Error(err)
	}
	_ = g.cmd.Wait()
	guard.Forget(g.cmd)
}

// grow makes it start a thread and a child, and returns their ids.
func (g *growing) grow(t *testing.T) (tid, pid int) {
	t.Helper()
	if _, err := fmt.Fprintln(g.in); err != nil {
		t.Fatal(err)
	}
	if _, err := fmt.Fscanln(g.out, &tid, &pid); err != nil {
		t.Fatal(err)
	}
	return tid, pid
}

// where returns the control groups of a thread.
func where(t *testing.T, tid int) string {
	t.Helper()
	groups, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", tid))
	if err != nil {
		t.Fatal(err)
	}
	return string(groups)
}

func expect(t *testing.T, want string, tids ...int) {
	t.Helper()
	for _, tid := range tids {
		if is := where(t, tid); is != want {
			t.Errorf("thread %d is in %q, want %q", tid, is, want)
		}
	}
}

// busy is a target that uses all the processor time it can get.
type busy struct{ *starve.Burner }

func (b busy) Name() string         { return "B" }
func (b busy) PIDs() ([]int, error) { return []int{b.PID()}, nil }

func startBusy(t *testing.T) busy {
	t.Helper()
	b, err := starve.StartBurner(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return busy{b}
}

// takes returns how long the target needs to run for toRun.
func (b busy) takes(t *testing.T, toRun time.Duration) time.Duration {
	t.Helper()
	began := time.Now()
	before, err := b.Used()
	if err != nil {
		t.Fatal(err)
	}
	err = waitUntil(t.Context(), fmt.Sprintf("the target runs for %v", toRun), func() (bool, error) {
		now, err := b.Used()
		return now-before >= toRun, err
	})
	if err != nil {
		t.Fatal(err)
	}
	return time.Since(began)
}

// startCPU injects the fault with a share of a processor, and heals it later.
func startCPU(t *testing.T, share float64) Fault {
	t.Helper()
	if err := cpuAvailable(); err != nil {
		t.Skip(err)
	}
	f, err := newCPU(map[string]string{"share": fmt.Sprint(share)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		if _, err := f.Heal(ctx); err != nil {
			t.Errorf("heal: %v", err)
		}
	})
	return f
}

func TestCPULeavesAShare(t *testing.T) {
	const share = 0.02
	f := startCPU(t, share)
	b := startBusy(t)
	b.takes(t, 50*time.Millisecond)
	proof, err := f.Inject(t.Context(), []Target{b})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(proof)
	// Measure what the target itself gets now, although it wants more.
	const toRun = 20 * time.Millisecond
	if took, least := b.takes(t, toRun), time.Duration(float64(toRun)/share)/3; took < least {
		t.Errorf("it has run for %v after %v, want after %v at least", toRun, took, least)
	}
	for range 2 { // repeated healing must be harmless
		healed, err := f.Heal(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Log(healed)
	}
	b.takes(t, 200*time.Millisecond)
}

func TestCPUHealsWhatWasStartedMeanwhile(t *testing.T) {
	f := startCPU(t, 0.02)
	g := startGrowing(t)
	tid, pid := g.grow(t)
	before := where(t, tid)
	if _, err := f.Inject(t.Context(), []Target{g}); err != nil {
		t.Fatal(err)
	}
	newTID, newPID := g.grow(t)
	during := where(t, newTID)
	if during == before {
		t.Error("a new thread is not starved")
	}
	expect(t, during, g.cmd.Process.Pid, tid, pid, newPID)
	if _, err := f.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	expect(t, before, g.cmd.Process.Pid, tid, pid, newTID, newPID)
}

func TestCPUHealsWhatDied(t *testing.T) {
	f := startCPU(t, 0.02)
	g := startGrowing(t)
	if _, err := f.Inject(t.Context(), []Target{g}); err != nil {
		t.Fatal(err)
	}
	g.kill(t)
	if _, err := f.Heal(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestCPUCutShort(t *testing.T) {
	f := startCPU(t, 0.02)
	b := startBusy(t)
	pid := b.PID()
	before := where(t, pid)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := f.Inject(ctx, []Target{b}); err == nil {
		t.Error("injected although there was no time")
	}
	if _, err := f.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	expect(t, before, pid)
}

// several is a target made of arbitrary processes.
type several []int

func (several) Name() string           { return "several" }
func (s several) PIDs() ([]int, error) { return s, nil }

func TestCPURefusesWrongTargets(t *testing.T) {
	f := startCPU(t, 0.02)
	for _, tt := range []struct {
		targets []Target
		want    string
	}{
		{nil, "no target"},
		{[]Target{named("lock")}, "lock: it is not made of processes"},
		{[]Target{several{}}, "several: no process is running"},
	} {
		if _, err := f.Inject(t.Context(), tt.targets); err == nil || err.Error() != "cpu: "+tt.want {
			t.Errorf("error is %v, want cpu: %s", err, tt.want)
		}
		if _, err := f.Heal(t.Context()); err != nil {
			t.Errorf("heal: %v", err)
		}
	}
}

// In version 2 a process is in only one group, so the second fault would end
// the first. In version 1 the groups would have to be healed in order.
func TestCPUOfWhatAQuotaIsOnAlready(t *testing.T) {
	if err := cpuAvailable(); err != nil {
		t.Skip(err)
	}
	b := startBusy(t)
	first, second := &quota{share: 0.1}, &quota{share: 0.1}
	t.Cleanup(func() {
		for _, f := range []Fault{second, first} {
			if _, err := f.Heal(context.Background()); err != nil {
				t.Error(err)
			}
		}
	})
	if _, err := first.Inject(t.Context(), []Target{b}); err != nil {
		t.Fatal(err)
	}
	if _, err := second.Inject(t.Context(), []Target{b}); err == nil || !strings.Contains(err.Error(), "which belongs to another fault") {
		t.Errorf("second: %v", err)
	}
}

func TestCPUParams(t *testing.T) {
	for _, tt := range []struct {
		params map[string]string
		want   string // part of the error
	}{
		{map[string]string{"share": "0"}, `share is "0", want a number from 0.001 to 0.5`},
		{map[string]string{"share": "0.6"}, "want a number"},
		{map[string]string{"share": "NaN"}, "want a number"},
		{map[string]string{"share": "much"}, "want a number"},
		{map[string]string{"share": "0.2"}, ""},
		{nil, ""},
	} {
		_, err := newCPU(tt.params)
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%v: %v, want %q", tt.params, err, tt.want)
		}
	}
}

func TestQuotaTimes(t *testing.T) {
	for _, tt := range []struct {
		share      float64
		of, period time.Duration
	}{
		{0.5, 50 * time.Millisecond, 100 * time.Millisecond},
		{0.01, time.Millisecond, 100 * time.Millisecond},
		{0.003, time.Millisecond, 333333 * time.Microsecond},
		{0.001, time.Millisecond, time.Second},
	} {
		if of, period := (&quota{share: tt.share}).times(); of != tt.of || period != tt.period {
			t.Errorf("%v: %v in %v, want %v in %v", tt.share, of, period, tt.of, tt.period)
		}
	}
}
