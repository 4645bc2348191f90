package agent

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/memory"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

// start opens client A of a lock in this process. An agent runs the client.
func start(t *testing.T) *client.Proc {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	url, stop := memory.Serve(l, memory.New(time.Now))
	t.Cleanup(func() { _ = stop() })
	events, err := history.Create(filepath.Join(t.TempDir(), "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { events.Close() })
	worker, err := selfexec.Command("worker", "memory")
	if err != nil {
		t.Fatal(err)
	}
	command, err := selfexec.Command("agent", worker...)
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.Start(client.Options{Name: "A", Command: command, Recorder: events, Via: []string{l.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = c.Close(ctx)
	})
	hello, err := c.Open(t.Context(), client.OpenOptions{TTL: time.Minute, Servers: []backends.Endpoint{{Name: "memory", Software: "memory", URL: url}}})
	if err != nil || hello.Name != "memory" || c.Agent() == nil {
		t.Fatalf("open: %+v, %v; agent %v", hello, err, c.Agent())
	}
	return c
}

// frozen returns the process that a freeze stopped.
func frozen(t *testing.T, proof string) int {
	t.Helper()
	m := regexp.MustCompile(`^process (\d+) in state T`).FindStringSubmatch(proof)
	if m == nil {
		t.Fatalf("the proof is %q", proof)
	}
	pid, _ := strconv.Atoi(m[1])
	return pid
}

func ended(pid int) bool {
	state, _, err := guard.State(pid)
	return err != nil || state == 'Z'
}

func TestClientReachesTheHarnessAndObeysOrders(t *testing.T) {
	c, ctx := start(t), t.Context()
	if e, err := c.Do(ctx, client.Request{F: history.Acquire, Key: "k"}); err != nil || e.Type != history.OK {
		t.Fatalf("acquire through the harness: %+v, %v", e, err)
	}
	proof, err := c.Agent().Freeze(ctx)
	if err != nil {
		t.Fatal(err)
	}
	pid := frozen(t, proof)
	release, err := c.Invoke(ctx, client.Request{F: history.Release, Key: "k"})
	if err != nil {
		t.Fatal(err)
	}
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	if e, err := release.Wait(short); !errors.Is(err, client.ErrUnanswered) {
		t.Fatalf("the frozen client answered %+v, %v", e, err)
	}
	if _, err := c.Agent().Thaw(ctx); err != nil {
		t.Fatal(err)
	}
	if e, err := release.Wait(ctx); err != nil || e.Type != history.OK {
		t.Fatalf("release after the freeze: %+v, %v", e, err)
	}
	if err := c.Agent().Kill(ctx); err != nil {
		t.Fatal(err)
	}
	<-c.Exited()
	if !ended(pid) {
		t.Errorf("the killed client still runs as process %d", pid)
	}
	if _, err := c.Agent().Thaw(ctx); err != nil {
		t.Errorf("a client that has ended needs no thaw: %v", err)
	}
}

func TestFrozenClientEndsWithItsAgent(t *testing.T) {
	c := start(t)
	proof, err := c.Agent().Freeze(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	pid := frozen(t, proof)
	pids, err := c.PIDs()
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pids[0], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	<-c.Exited()
	if err := c.Err(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("the error is %v", err)
	}
	for deadline := time.Now().Add(20 * time.Second); !ended(pid); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the frozen client still exists as process %d", pid)
		}
	}
}

// Without the agent's time, a delay on the way would count against the lock.
func TestAnswersGetTheirTimeInAnyNotation(t *testing.T) {
	var passed strings.Builder
	a := &agent{last: 2, readAt: time.Now()}
	a.passAnswers(strings.NewReader("\uFEFF"+`{"id":2.0,"token":"9007199254740993"}`+"\r\n\nhello\n"), &passed)
	if !regexp.MustCompile(`^\{"id":2,"token":9007199254740993,"after":2,"elapsed":\d+\}\n\nhello\n$`).MatchString(passed.String()) {
		t.Errorf("the harness got %q", passed.String())
	}
}

func TestAddressesOfOthersStay(t *testing.T) {
	a := &agent{via: []string{"127.0.0.1:7"}}
	for _, address := range []string{"redis://10.0.0.1:7", "redis://127.0.0.1:8", ""} {
		if got := a.localURL(address); got != address {
			t.Errorf("%s became %s", address, got)
		}
	}
}
