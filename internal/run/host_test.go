package run_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

const guestStory = `
name: guest
clients: [A, B, C]
key: job-a
moves: [{client: A, move: try}, {client: B, move: reset}, {client: A, move: die}, {client: A, move: start}]
`

func TestOnlySomeRunsCanShareTheirServers(t *testing.T) {
	for _, c := range []struct {
		backend string
		change  func(*run.Options)
		want    bool
	}{
		{"etcd", func(*run.Options) {}, true},
		{"postgres-lease", func(o *run.Options) { o.Client = []string{"./my-lock"} }, true},
		{"redis", func(*run.Options) {}, false},
		{"etcd", func(o *run.Options) { o.Runtime = run.DockerRuntime }, false},
		{"etcd", func(o *run.Options) { o.Client = []string{"./my-lock", "--id={client}"} }, false},
	} {
		o := options(t, c.backend)
		if c.change(&o); run.CanShare(parse(t, guestStory), o) != c.want {
			t.Errorf("%s, runtime %q, client %q: want %t", c.backend, o.Runtime, o.Client, c.want)
		}
	}
}

// On PostgreSQL the guests even use the same name for their lock.
func TestGuestsOfOneHostDoNotDisturbEachOther(t *testing.T) {
	for backend, keys := range map[string][]string{"postgres-lease": {"job-a", "job-a"}, "etcd-lease": {"one-a", "two-a"}} {
		t.Run(backend, func(t *testing.T) {
			o, cast := options(t, backend), parse(t, guestStory)
			o.TTL, o.Nodes = 3*time.Second, map[string]int{"etcd-lease": 1}[backend]
			host, err := run.OpenHost(t.Context(), cast, o)
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				if err := host.Close(); err != nil {
					t.Error(err)
				}
			}()
			o.Host = host
			var playing sync.WaitGroup
			defer playing.Wait()
			for _, key := range keys {
				lane, err := run.OpenLane(t.Context(), cast, o)
				if err != nil {
					t.Fatal(err)
				}
				sc := *cast
				sc.Key, sc.Source = key, nil
				playing.Go(func() {
					played, err := lane.Play(&sc, strings.TrimSuffix(key, "a"))
					if err != nil || played.Status != reports.Pass || played.Faults != 2 {
						t.Errorf("%v: %+v", err, played.Run)
					}
					if err := lane.Close(nil); err != nil {
						t.Error(err)
					}
				})
			}
		})
	}
}
