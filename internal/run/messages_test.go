package run

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest/logging"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// A fault at a message does what it says, and only that. Here it hits A's release while B
// waits for the lock: whether the server got the request shows in when B is granted the
// lock, and what became of the reply shows in A's answer.
func TestFaultsAtMessages(t *testing.T) {
	logging.Disable() // broken connections are the point
	const lease = time.Second
	const late = lease * 3 / 2
	for _, c := range []struct {
		fault, at string
		answer    history.Outcome // to A's release
		after     time.Duration   // when A gets this answer
		free      time.Duration   // when B is granted the lock
	}{
		{"", "", history.Done, 0, 0},
		{"reset", "to", history.Unknown, 0, lease},
		{"reset", "from", history.Unknown, 0, 0},
		{"latency", "to", history.Failed, late, lease}, // A had lost the lock by then
		{"latency", "from", history.Done, late, 0},
		{"partition", "to", history.Failed, late, lease},
		{"partition", "from", history.Done, late, 0},
		{"pause", "to", history.Failed, late, lease},
		{"pause", "from", history.Done, late, 0},
		{"kill", "to", history.Unknown, 0, 0}, // a dead client's request still arrives
		{"kill", "from", history.Unknown, 0, 0},
	} {
		text := fmt.Sprintf(`
name: test
clients: [A, B, C]
ttl: %v
steps:
  # The server loads the scripts first, so that each request is one message.
  - {client: C, do: acquire, key: other}
  - {client: C, do: release, key: other}
  - {client: C, do: acquire, key: other}
  - {client: A, do: acquire}
  - {client: B, do: acquire, within: 5 ttl, queue: true}
  - {client: A, do: release, queue: true, may_fail: true}
  - {client: C, do: release, key: other}
  - {await: B}
  - {client: B, do: release}
  - {await: A}
`, lease)
		if c.fault != "" {
			text += fmt.Sprintf("messages:\n  - {fault: %s, client: A, do: release, %s: redis}\n", c.fault, c.at)
		}
		sc, err := scenarios.Parse("test.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		for time, run := range map[string]func(*testing.T, *scenarios.Scenario) *reports.Run{"virtual": virtualRun, "real": realRun} {
			t.Run(fmt.Sprintf("%s %s/%s", c.fault, c.at, time), func(t *testing.T) {
				t.Parallel()
				r := run(t, sc)
				if r.Status != reports.Pass {
					t.Fatalf("%s: %v", r.Status, r.Reasons)
				}
				near(t, r, "A", history.KindRelease, c.answer, c.after, lease)
				near(t, r, "C", history.KindRelease, history.Done, 0, lease)
				near(t, r, "B", history.KindRelease, history.Done, 0, lease)
				released, granted := find(t, r, "A", history.KindRelease), find(t, r, "B", history.KindAcquire)
				if free := granted.Ret - released.Call; (free > int64(lease/2)) != (c.free > 0) {
					t.Errorf("B was granted the lock %.3f s after A's release, want %v", float64(free)/1e9, c.free)
				}
				if want := min(len(c.fault), 1); r.Faults != want {
					t.Errorf("%d faults, want %d", r.Faults, want)
				}
			})
		}
	}
}

// near checks the answer to a client's operation, and when it came, to within half a lease.
func near(t *testing.T, r *reports.Run, client string, kind history.Kind, want history.Outcome, after, lease time.Duration) {
	t.Helper()
	op := find(t, r, client, kind)
	if op.Outcome != want {
		t.Errorf("%s's release: outcome %v, want %v", client, op.Outcome, want)
	}
	if took := time.Duration(op.Ret - op.Call); op.Ret < history.Never && (took < after || took > after+lease/2) {
		t.Errorf("%s's release took %v, want %v", client, took, after)
	}
}

// find returns a client's last operation of a kind.
func find(t *testing.T, r *reports.Run, client string, kind history.Kind) history.Op {
	t.Helper()
	for _, op := range slices.Backward(r.History.Ops) {
		if op.Kind == kind && r.History.Processes[op.Process] == client {
			return op
		}
	}
	t.Fatalf("%s did nothing of this kind", client)
	return history.Op{}
}

func virtualRun(t *testing.T, sc *scenarios.Scenario) *reports.Run {
	t.Helper()
	s := virtualOf(t, "redis")
	s.TTL = sc.TTL.Of(0) // as in real time
	r, err := s.run(sc)
	if err != nil {
		t.Fatal(err)
	}
	return r.Run
}

func realRun(t *testing.T, sc *scenarios.Scenario) *reports.Run {
	t.Helper()
	b, err := backends.Find("redis")
	if err != nil {
		t.Fatal(err)
	}
	o := Options{Spec: Spec{Backend: b, Seed: 1}, Out: t.TempDir()}
	if err := o.Available(); err != nil {
		t.Skip(err)
	}
	r, err := Run(t.Context(), sc, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
