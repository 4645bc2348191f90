package moves

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// storiesWithReplicas returns those of the plan for some servers, if each operation sends one request.
func storiesWithReplicas(t *testing.T, r stage.Replication) (all []string) {
	l := Lock{Can: []string{"lease", "wait"}, Servers: []string{"a", "b"}, Replication: r, Faults: []string{failover.id(), isolate.id()}}
	p := NewPlan(l, 1)
	for _, n := range p.reach() {
		for _, e := range n.edges {
			p.learnMessages(e, messagesUpTo(scenarios.At{Command: "X"}, l.Servers[:1]), nil)
		}
	}
	for s := p.Next(reports.LongDelay); s != nil; s = p.Next(reports.LongDelay) {
		sc := p.Scenario(s)
		if !NeedsReplicas(sc) {
			continue
		}
		var names []string
		for _, m := range sc.Moves {
			names = append(names, m.String())
		}
		all = append(all, strings.Join(names, ", "))
		if sc.TTL.Time != FailoverLease || !l.NeedsOwnServers(sc) || !NeedsCluster(sc) {
			t.Errorf("%v lacks its lease or its servers", names)
		}
	}
	return all
}

func TestThePlanHasTheFailoversOfItsServers(t *testing.T) {
	if single := storiesWithReplicas(t, stage.Replication{}); single != nil {
		t.Errorf("without replicas: %q", single)
	}
	pair := storiesWithReplicas(t, stage.Replication{Members: []string{"a", "b"}, Streams: true})
	majority := storiesWithReplicas(t, stage.Replication{Members: []string{"a", "b", "c"}, Elects: true})
	t.Logf("%d stories on a pair, and %d with a majority: %q", len(pair), len(majority), pair)
	for _, story := range []string{
		"fail-over", "A try, fail-over", "A try, switch-over", "A try, B wait, fail-over", "A try, B wait, switch-over",
		"A try (fail-over before the response to X)", "A try, A release (switch-over before X)",
		"lag, A try, fail-over", "lag, A try, switch-over", "lag, A try, A go-first", "A try, B wait, lag, A release, fail-over",
	} {
		if !slices.Contains(pair, story) {
			t.Errorf("a pair lacks %q", story)
		}
		if has := slices.Contains(majority, story); has == strings.Contains(story, "lag") {
			t.Errorf("a majority has %q: %v", story, has)
		}
	}
}
