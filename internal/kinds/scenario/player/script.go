// Package player tells clients and the nemesis what to do next.
//
// It does not know how its clients and servers run, nor how a fault reaches them. It
// uses no processes, files or ports, and its only clock is that of package time. So the
// same scenario runs in real time and in virtual time.
package player

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Stage is where a scenario runs. See [stage.Stage] for the methods.
type Stage interface {
	Servers() []string
	NodeOf(name string) string
	Leader(ctx context.Context, except ...string) (string, error)
	Inject(ctx context.Context, kind string, params map[string]string, on []string, marks ...stage.Mark) (*stage.Fault, error)
	Heal(context.Context, *stage.Fault) error
	CountAnswers(who string, wanted int) (*proxy.Tally, error)
	CountServers(context.Context)
}

// Client is what holds locks. Scenarios and reports call it a client.
type Client interface {
	Name() string
	Can(capability string) bool
	// Invoke starts an operation. A client does one at a time.
	Invoke(context.Context, client.Request) (*client.Pending, error)
	// Ended reports whether the error of an operation only means that the client is gone.
	Ended(error) bool
}

// Setting says what to play, and where.
type Setting struct {
	Stage
	Clients  []Client // one for each client of the scenario
	Scenario *scenarios.Scenario
	Lease    time.Duration
	Bound    time.Duration // how long a free lock without a lease may be refused; 0 means for ever
	Seed     int64
	Events   *history.Recorder
}

// Events of the process "harness".
const (
	answersEvent = "answers" // number of servers that answered an acquire
	leaderEvent  = "leader"  // a change of the leader
)

// script is a scenario in progress: the steps or the workload of its scenario, and the
// nemesis that disturbs them.
type script struct {
	Setting
	clients map[string]*scriptClient
	nemesis *schedule

	injected map[string]*stage.Fault // faults that steps injected and have not healed yet, by kind
	led      string                  // the server that led before the last fault of a step; only set if a step awaits a new leader
	trying   sync.WaitGroup          // acquires in progress by clients that cannot wait for a lock
}

// scriptClient is a client in a script.
type scriptClient struct {
	Client
	queued *queued
	writes int
	grants map[string]int // number of unreleased grants, by key; 0 after the last release
}

// Play plays a scenario. It returns when all operations and the faults of the
// nemesis have ended. An inconclusive error means that the run proves nothing.
func Play(ctx context.Context, in Setting) error {
	s := &script{Setting: in, clients: map[string]*scriptClient{}, injected: map[string]*stage.Fault{}}
	for _, a := range in.Clients {
		s.clients[a.Name()] = &scriptClient{Client: a, grants: map[string]int{}}
	}
	perform := s.contend
	if s.Scenario.Workload == nil {
		perform = s.followSteps
		s.CountServers(ctx)
		defer s.CountServers(ctx) // after the nemesis: disturbed servers may not answer
	}
	s.nemesis = startSchedule(ctx, s.Setting)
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
func (s *Setting) group(ctx context.Context, role string, rng *rand.Rand) ([]string, error) {
	clients, servers := s.Scenario.Clients, s.Servers()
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
		leader, err := s.Leader(ctx)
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
		if leader, err := s.Leader(ctx); err == nil {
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
func (s *Setting) resolveParams(ctx context.Context, with map[string]string) (map[string]string, error) {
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
					if found, err = s.group(ctx, member, rand.New(rand.NewPCG(uint64(s.Seed), 0))); err != nil {
						return nil, err
					}
				}
				members = append(members, found...)
			}
			groups[i] = strings.Join(members, ",")
		}
		resolved[name] = strings.Join(groups, "|")
	}
	return paramsInTime(resolved, s.Lease), nil
}
