package stories

import (
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
)

func searchOn(t *testing.T, backend string) *search {
	t.Helper()
	b, err := backends.Find(backend)
	if err != nil {
		t.Fatal(err)
	}
	spec := run.Spec{Backend: b, Runtime: run.LocalRuntime, Client: []string{"my-lock"}}
	return &search{subject: spec, spec: spec, lock: moves.Lock{Servers: []string{"s"}}}
}

func TestOneServerNamesTheCommandThatTestsAFailover(t *testing.T) {
	for backend, want := range map[string]string{
		"redis":           "run ci --backend redis-replicated --seed 0 --client my-lock",
		"postgres-lease":  "run ci --backend postgres-replicated-lease --seed 0 --client my-lock",
		"etcd":            "run ci --backend etcd --seed 0 --client my-lock",
		"mariadb-session": "this backend has no replica",
	} {
		s := searchOn(t, backend)
		if backend == "etcd" {
			s.subject.Nodes = 1
		}
		if got := s.withoutFailover(); !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q", backend, got)
		}
	}
}

func TestOnlyALockThatWaitsForTheKeepaliveIsALimit(t *testing.T) {
	s := searchOn(t, "postgres-session")
	s.vanishings = []moves.Vanishing{{Taken: 5 * time.Second, Lease: time.Second}}
	var total explore.Total
	s.describeVanishings(&total)
	if total.Limits != nil || !strings.Contains(total.Vanished, "for 5s; idle_session_timeout") {
		t.Errorf("%q, and the limits %v", total.Vanished, total.Limits)
	}

	s.vanishings = append(s.vanishings, moves.Vanishing{Waited: true, Taken: 3 * time.Second, Lease: time.Second, UntilClosed: true})
	s.describeVanishings(&total)
	if len(total.Limits) != 1 || !strings.Contains(total.Limits[0].Text, "tcp_keepalives_idle") {
		t.Errorf("the limits are %v", total.Limits)
	}
}

func TestTheCommandForAFailoverFitsTheLibrary(t *testing.T) {
	for failover, want := range map[string]string{
		"redis-sentinel": "run ci --backend redis-sentinel --seed 0 --library some@1",
		"":               "runs on no backend with a replica",
	} {
		s := searchOn(t, "redis")
		s.subject.Library, s.subject.LibraryFailover = "some@1", failover
		if got := s.withoutFailover(); !strings.HasSuffix(got, want) {
			t.Errorf("%q: %q", failover, got)
		}
	}
}
