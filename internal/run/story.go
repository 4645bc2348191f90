package run

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// A story does not know how its clients and servers run, nor how a fault reaches them. It
// uses no processes, files or ports, and its only clock is that of package time. So the
// same story runs in real time and in virtual time.

// stage is the environment in which a story runs.
type stage interface {
	// inject injects a fault on clients and servers. The story heals the fault, or else the
	// stage does when it ends. inject may return both a fault and an error.
	inject(ctx context.Context, kind string, params map[string]string, on []string) (*fault, error)
	heal(context.Context, *fault) error
	// leader returns the server that leads the others. It ignores the servers in except.
	leader(ctx context.Context, except ...string) (string, error)
	// countAnswers counts how many servers have answered a client's request. It holds back
	// the answer that completes the wanted number, and all later ones.
	countAnswers(client string, wanted int) (*proxy.Tally, error)
	// countServers records the counters of the servers, if there are any and figures need them.
	countServers(context.Context)
}

// setting is what a story shares with its schedule of faults.
type setting struct {
	stage
	scenario *scenarios.Scenario
	lease    time.Duration
	seed     int64
	servers  []string // names of the lock's servers
	events   *history.Recorder
}

// story is what happens in a run: the steps or the workload of its scenario, and the
// nemesis that disturbs them.
type story struct {
	setting
	clients map[string]*storyClient
	nemesis *schedule
	bound   time.Duration // see boundOf

	injected map[string]*fault // faults that steps injected and have not healed yet, by kind
	led      string            // the server that led before the last fault of a step; only set if a step awaits a new leader
	trying   sync.WaitGroup    // acquires in progress by clients that cannot wait for a lock
}

// storyClient is a client in a story.
type storyClient struct {
	*participant
	queued *queued
	writes int
	grants map[string]int // number of unreleased grants, by key; 0 after the last release
}

// newStory returns the story of a run. The stage must have started.
func newStory(r *record, on stage) *story {
	s := &story{
		setting: setting{
			stage: on, scenario: r.scenario, lease: r.options.TTL, seed: r.options.Seed,
			servers: r.servers, events: r.events,
		},
		bound:    boundOf(r.scenario, r.options),
		clients:  map[string]*storyClient{},
		injected: map[string]*fault{},
	}
	for _, p := range r.clients {
		s.clients[p.Name()] = &storyClient{participant: p, grants: map[string]int{}}
	}
	return s
}

// play runs the story. It returns when all operations and the faults of the
// nemesis have ended. An inconclusive error means that the story proves nothing.
func (s *story) play(ctx context.Context) error {
	perform := s.contend
	if s.scenario.Workload == nil {
		perform = s.followSteps
		s.countServers(ctx)
		defer s.countServers(ctx) // after the nemesis: disturbed servers may not answer
	}
	s.nemesis = startSchedule(ctx, s.setting)
	defer s.nemesis.end()
	err := perform(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx) // err may be only a consequence of the cause
	}
	if err != nil {
		return err
	}
	s.nemesis.end()
	return s.nemesis.outcome()
}

// group returns the clients and servers with a role. It does not resolve roles that depend
// on the history, such as holder. It returns any other name as it is.
func (s *setting) group(ctx context.Context, role string, rng *rand.Rand) ([]string, error) {
	clients, servers := s.scenario.Clients, s.servers
	switch role {
	case "random":
		all := slices.Concat(clients, servers)
		return []string{all[rng.IntN(len(all))]}, nil
	case "all":
		return slices.Concat(clients, servers), nil
	case "clients":
		return clients, nil
	case "servers":
		return servers, nil
	case "leader", "primary", "followers":
		leader, err := s.leader(ctx)
		if err != nil {
			return nil, err
		}
		if role == "followers" {
			return slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return name == leader }), nil
		}
		return []string{leader}, nil
	case "majority", "minority":
		shuffled := slices.Clone(servers)
		rng.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
		// Only a leader or a primary can grant locks, so it belongs to the majority. Servers
		// without one are interchangeable.
		if leader, err := s.leader(ctx); err == nil {
			i := slices.Index(shuffled, leader)
			shuffled[0], shuffled[i] = shuffled[i], shuffled[0]
		}
		// resolveParams passes the same random numbers for both roles, so together they
		// cover all servers.
		n := len(servers)/2 + 1
		if role == "minority" {
			return shuffled[n:], nil
		}
		return shuffled[:n], nil
	}
	return []string{role}, nil
}

// resolveParams returns a fault's parameters with times instead of multiples of the
// lease, and with names instead of roles, as in {groups: "A,leader|B,followers"}.
func (s *setting) resolveParams(ctx context.Context, with map[string]string) (map[string]string, error) {
	resolved := maps.Clone(with)
	for name, value := range with {
		if name != "groups" && name != "peers" {
			continue
		}
		groups := strings.Split(value, "|")
		for i, g := range groups {
			var members []string
			for _, member := range strings.Split(g, ",") {
				member = strings.TrimSpace(member)
				found := []string{member}
				if slices.Contains([]string{"leader", "followers", "servers", "majority", "minority"}, member) {
					var err error
					if found, err = s.group(ctx, member, rand.New(rand.NewPCG(uint64(s.seed), 0))); err != nil {
						return nil, err
					}
				}
				members = append(members, found...)
			}
			groups[i] = strings.Join(members, ",")
		}
		resolved[name] = strings.Join(groups, "|")
	}
	return paramsInTime(resolved, s.lease), nil
}

// sleep waits for d or until the context ends. It reports whether d has passed.
func sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
