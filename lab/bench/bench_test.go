package bench_test

import (
	"bytes"
	"flag"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	_ "github.com/lockcheck/lockcheck/backends/memory"
	_ "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/lab/bench"
)

var update = flag.Bool("update", false, "rewrite golden files")

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

func TestLocksAreMeasuredAloneAndContended(t *testing.T) {
	subjects := []bench.Subject{{Backend: "memory"}, {Backend: "memory", Resource: "unfenced"}, {Backend: "memory", Resource: "fenced"}}
	const work = 10 * time.Millisecond
	r, err := bench.Run(t.Context(), bench.Options{
		Subjects: subjects, Clients: 3, Rounds: 2, For: 30 * time.Millisecond, Work: work, Progress: func(string) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Locks) != 2*len(subjects) || r.Baseline != "memory" {
		t.Fatalf("%d measures of %d subjects, baseline %q: %+v", len(r.Locks), len(subjects), r.Baseline, r.Locks)
	}
	for i, m := range r.Locks {
		want, clients := subjects[i%3].String(), 1+2*(i/3)
		if m.Subject != want || m.Clients != clients || m.Sections == 0 || m.PerSecond <= 0 || m.P50 <= 0 || m.P99 < m.P50 {
			t.Errorf("%+v, want sections of %s by %d clients", m, want, clients)
		}
	}
	// The work limits the number of sections under one lock, however many clients there are.
	if len(r.Work) < 2 {
		t.Errorf("work was measured for %d numbers of clients", len(r.Work))
	}
	for _, w := range r.Work {
		if most := 1 / work.Seconds(); w.PerSecond > most || w.PerSecond <= 0 {
			t.Errorf("%d clients: %.1f sections a second, of work that allows %.0f", w.Clients, w.PerSecond, most)
		}
	}
}

func TestTheReportInAllForms(t *testing.T) {
	r := &bench.Report{
		Baseline: "redis",
		Locks: []bench.Measure{
			{Subject: "redis", Clients: 1, Sections: 100, PerSecond: 10000, P50: 90, P99: 300},
			{Subject: "redlock", Clients: 1, Sections: 20, PerSecond: 2000, P50: 450, P99: 1500},
			{Subject: "etcd + write fenced", Clients: 1, Sections: 2, PerSecond: 99.94, P50: 10_000, P99: 2e6},
			{Subject: "redis", Clients: 8, Sections: 100, PerSecond: 8000, P50: 180, P99: 20_000},
			{Subject: "redlock", Clients: 8, Sections: 10, PerSecond: 1000, P50: 900, P99: 80_000},
		},
		WorkTime: 200, Work: []bench.Work{{Clients: 1, PerSecond: 4.981}, {Clients: 64, PerSecond: 4.98}},
	}
	r.Compare()
	for file, write := range map[string]func(*bench.Report, io.Writer) error{"report.txt": (*bench.Report).Text, "report.md": (*bench.Report).Markdown} {
		var b bytes.Buffer
		if err := write(r, &b); err != nil {
			t.Fatal(err)
		}
		path := filepath.Join("testdata", file)
		if *update {
			if err := os.WriteFile(path, b.Bytes(), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatalf("%v (run with -update to make it)", err)
		}
		if !bytes.Equal(b.Bytes(), want) {
			t.Errorf("%s differs (run with -update and look at the difference)\n%s", path, b.Bytes())
		}
	}
}
