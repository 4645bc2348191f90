package stories

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main() // the test binary also runs the servers of BenchmarkPauses
	guardtest.Main(m)
}

// BenchmarkPauses plays nothing but pauses on Redisson. Its clock starts after the surveys and the first uses,
// whose time goes into starting processes.
func BenchmarkPauses(b *testing.B) {
	subject := installed(b, "redisson")
	var stories int
	var took time.Duration
	for b.Loop() {
		var first, last time.Time
		s := &search{Within: 2 * time.Minute, subject: subject, spec: subject}
		s.propose = func(m explore.Moment) (explore.Case, bool) {
			c, ok := s.nextPause(m.Limit, true)
			if !ok || c.Data.(*plannedPause).rank <= rankOfFirstUse {
				return c, ok
			}
			stories++
			last = time.Now()
			if first.IsZero() {
				first = last
			}
			return c, true
		}
		test := explore.Test{Subjects: []run.Spec{subject}, Out: b.TempDir()}
		_, err := test.Run(b.Context(), func(ctx context.Context, t *explore.Test) error {
			s.test = t
			return s.run(ctx)
		})
		if err != nil || stories == 0 {
			b.Fatalf("%d pauses: %v", stories, err)
		}
		took += last.Sub(first)
	}
	b.ReportMetric(float64(stories)/took.Seconds(), "stories/s")
}

// installed returns a lock of the catalogue on its first backend.
func installed(b *testing.B, name string) run.Spec {
	b.Helper()
	lock, err := library.Find(name)
	if err != nil {
		b.Fatal(err)
	}
	client, err := lock.Install(b.Context(), os.Stderr)
	if err != nil {
		b.Fatal(err)
	}
	backend, err := backends.Find(lock.Backends[0])
	if err != nil {
		b.Fatal(err)
	}
	return run.Spec{Backend: backend, Client: client, Library: lock.String(), Hooks: lock.Hooks, Seed: 1}
}
