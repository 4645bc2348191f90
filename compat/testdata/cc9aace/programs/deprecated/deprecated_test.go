// This test uses names that are now deprecated. It passes at cc9aace too.
package deprecated

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestBackendFields(t *testing.T) {
	if b, err := backends.Find("redis"); err != nil || !b.Leased || b.Tokens {
		t.Errorf("%+v, %v", b, err)
	}
}

func TestScenarios(t *testing.T) {
	s, err := scenarios.Load("l6-clients-1")
	if err != nil || !s.Supports("redis") || s.Supports("etcd") {
		t.Fatalf("%+v, %v", s, err)
	}
	if err := s.Check(scenarios.Known{Backends: s.Backends}); err != nil {
		t.Error(err)
	}
	s.Backends = []string{"etcd"}
	again, err := scenarios.Parse("copy", scenarios.Format(s, "a copy"))
	if err != nil || again.Supports("redis") || again.Workload.String() != s.Workload.String() {
		t.Errorf("%+v, %v", again, err)
	}
	if ci, err := scenarios.LoadSuite("ci"); err != nil || !slices.Contains(scenarios.Names(), ci.Scenarios[0]) {
		t.Errorf("%+v, %v", ci, err)
	}
}

func TestSummary(t *testing.T) {
	runs := []*reports.Run{{Status: reports.Pass, Duration: time.Second}, {Status: reports.Error, Duration: 2 * time.Second}}
	if got := reports.Summary(runs, ""); got != "1 of 2 passed, 1 error; median 1500.0 ms." {
		t.Error(got)
	}
}

func TestJournal(t *testing.T) {
	r, err := history.Create(filepath.Join(t.TempDir(), "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	var types []history.Type
	r.Watch(func(e history.Event) { types = append(types, e.Type) })
	pipe, zero, err := r.Journal()
	if err != nil {
		t.Fatal(err)
	}
	j := history.OpenJournal(pipe, zero)
	for _, typ := range []history.Type{history.Invoke, history.OK, history.Invoke} {
		j.Add(history.Event{Process: "A", Type: typ, F: history.Acquire, Key: "k"})
	}
	if err := j.Flush(); err != nil {
		t.Fatal(err)
	}
	r.Abandon("A", "killed")
	if _, open := r.Invocation("A", 0); open {
		t.Error("a completed operation is open")
	}
	if index, open := r.Invocation("A", 2); index != 2 || !open {
		t.Errorf("the abandoned operation: %d, %v", index, open)
	}
	if err := r.Close(); err != nil || !slices.Equal(types, []history.Type{history.Invoke, history.OK, history.Invoke, history.Info}) {
		t.Errorf("%v, %v", types, err)
	}
}
