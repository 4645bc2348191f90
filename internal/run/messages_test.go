package run

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest/logging"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// A fault at a message does what it says, and only that. Here it hits A's release while B
// waits for the lock: whether the server got the request shows in when B is granted the
// lock, and what became of the reply shows in A's answer.
func TestFaultsAtMessages(t *testing.T) {
	logging.Disable() // broken connections are the point
	const lease = 3 * time.Second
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
		for _, runtime := range bothRuntimes {
			t.Run(fmt.Sprintf("%s %s/%s", c.fault, c.at, runtime), func(t *testing.T) {
				t.Parallel()
				r := runOnRedis(t, sc, Spec{Runtime: runtime})
				if r.Status != reports.Pass {
					t.Fatalf("%s: %v", r.Status, r.Reasons)
				}
				slack := time.Duration(history.Never) / 2 // only virtual time says that nothing else was delayed
				if runtime == VirtualRuntime {
					slack = lease / 2
				}
				near(t, r, "A", history.KindRelease, c.answer, c.after, slack)
				near(t, r, "C", history.KindRelease, history.Done, 0, slack)
				near(t, r, "B", history.KindRelease, history.Done, 0, slack)
				asked, granted := find(t, r, "A", history.KindAcquire), find(t, r, "B", history.KindAcquire)
				if free := time.Duration(granted.Ret - asked.Call); (free >= lease) != (c.free > 0) {
					t.Errorf("B was granted the lock %v after A had asked for it, want %v", free, c.free)
				}
				if want := min(len(c.fault), 1); r.Faults != want {
					t.Errorf("%d faults, want %d", r.Faults, want)
				}
			})
		}
	}
}

// The history names the messages, and has the measurements of the fault's own probes.
func TestAFaultAtAMessageIsNamedAndProved(t *testing.T) {
	logging.Disable() // broken connections are the point
	for fault, proofs := range map[string][2]string{
		"latency":   {"a round trip that is still delayed", "Measured: a round trip of "},
		"partition": {"they are stopped, and new connections wait", "held probe data arrived late"},
		"reset":     {"1 real connections on 1 links", "new probes are answered on 1 of 1 links"},
	} {
		sc := parseScenario(t, contend+"messages: [{fault: "+fault+", client: B, do: acquire, to: redis, command: SET}]")
		for _, runtime := range bothRuntimes {
			t.Run(fault+"/"+runtime, func(t *testing.T) {
				t.Parallel()
				r := runOnRedis(t, sc, Spec{Runtime: runtime, TTL: 700 * time.Millisecond})
				const name = "SET k PX 700 NX"
				if want := fault + " at B's acquire 1 to redis [" + name + "]"; r.AtMessage != want {
					t.Errorf("%q, want %q", r.AtMessage, want)
				}
				if !slices.ContainsFunc(wire.Recorded(r.History), func(m wire.Message) bool { return m.Answers == name && m.Name == "OK" }) {
					t.Errorf("the history lacks A's grant: %+v", wire.Recorded(r.History))
				}
				for i, stage := range []history.Type{history.OK, history.Info} {
					if e := faultEvent(t, r, fault, stage); !strings.Contains(string(e.Value), proofs[i]) {
						t.Errorf("the proof is %s, want %q in it", e.Value, proofs[i])
					}
				}
			})
		}
	}
}

// near checks the answer to a client's operation, and that it came at most slack after its time.
func near(t *testing.T, r *reports.Run, client string, kind history.Kind, want history.Outcome, after, slack time.Duration) {
	t.Helper()
	op := find(t, r, client, kind)
	if op.Outcome != want {
		t.Errorf("%s's release: outcome %v, want %v", client, op.Outcome, want)
	}
	if took := time.Duration(op.Ret - op.Call); op.Ret < history.Never && (took < after || took > after+slack) {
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
