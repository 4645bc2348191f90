package stories

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file tells the user what depends on the servers of a deployment: failovers, and hosts that vanish.

// withoutFailover says why the stories had no failover, and how to get one. It returns "" if they had one, and for a
// lock that needs none: one without servers, or on a majority of independent ones.
func (s *search) withoutFailover() string {
	spec := s.subject
	switch {
	case s.lock.HasReplicas(), run.Serverless(spec), len(s.lock.Servers) == 0:
		return ""
	case s.virtual():
		return "it needs real servers"
	case s.lock.Borrowed:
		return "lockcheck fails over only servers that it has started: leave out --endpoints"
	case s.lock.Quorum:
		return ""
	case spec.OneService():
		spec.Nodes = 0
	case spec.Library != "" && spec.LibraryFailover == "":
		return "the library's adapter runs on no backend with a replica"
	default:
		replicated, err := backends.Find(cmp.Or(spec.LibraryFailover, spec.Backend.WithReplicas))
		if err != nil {
			return "this backend has no replica"
		}
		spec.Backend = replicated
	}
	return "this server has no replica; test it with: " + spec.Command("run", &scenarios.Scenario{Name: "ci", Embedded: true})
}

// describeVanishings says how long the lock stayed taken at worst, and which setting bounds that.
func (s *search) describeVanishings(t *explore.Total) {
	if len(s.vanishings) == 0 {
		return
	}
	v := slices.MaxFunc(s.vanishings, func(a, b moves.Vanishing) int { return cmp.Compare(a.Leases(), b.Leases()) })
	who := "holder"
	if v.Waited {
		who = "waiter"
	}
	seen := fmt.Sprintf("After a %s's host had vanished, the lock stayed taken for %v", who, v.Taken.Round(10*time.Millisecond))
	silence := s.silence()
	timeout := cmp.Or(silence.Timeout, "the session's timeout")
	switch {
	case v.UntilClosed:
		text := fmt.Sprintf("%s, until lockcheck closed the connections. Unless %s ends the session first, only the server's TCP keepalive frees such a lock", seen, timeout)
		if silence.Keepalive != "" {
			text += " (" + silence.Keepalive + ")"
		}
		t.Limits = append(t.Limits, reports.Limit{Name: "vanished host", Text: text + "."})
	case slices.Contains(s.lock.Can, client.CanLease):
		t.Vanished = fmt.Sprintf("%s; the lease bounds that (here %v)", seen, v.Lease.Round(10*time.Millisecond))
	default:
		t.Vanished = fmt.Sprintf("%s; %s bounds that", seen, timeout)
	}
}

// describeHabits adds what the stories have measured of waits and of growth, and what they could not measure.
func (s *search) describeHabits(t *explore.Total) {
	t.Notes = s.habits.Notes()
	t.Skipped = append(t.Skipped, s.habits.Untested()...)
	if !s.virtual() {
		t.Waiting = s.habits.Waiting()
	}
	switch {
	case s.lock.Virtual:
		t.Skipped = append(t.Skipped, "leaks (the clients are no processes)")
	case s.lock.Borrowed:
		t.Skipped = append(t.Skipped, "leaks (lockcheck strains only servers that it has started)")
	case !s.lock.Measures:
		t.Skipped = append(t.Skipped, `the growth of memory (the client does not answer "measure", as the current kits do)`)
	}
}

// silence returns the settings of the server to which clients connect.
func (s *search) silence() servers.Silence {
	if s.spec.Backend.Servers == nil {
		return servers.Silence{}
	}
	for _, server := range s.spec.Backend.Servers(backends.Options{TTL: s.spec.TTL}) {
		if software, err := servers.Lookup(server.Software); err == nil && !server.Hidden {
			return software.Silence
		}
	}
	return servers.Silence{}
}
