package moves

import (
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Name is the name of generated scenarios.
const Name = record.Stories

// MostPermits is the largest semaphore that stories can fill.
const MostPermits = 10

// LongLease is long enough for a small machine to take or to renew hundreds of locks, or to start a process.
const LongLease = 2 * time.Second

// roommate is the client that shares the process of A.
const roommate = "A2"

// thirdThread is a further client of that process. Only a pause needs it.
const thirdThread = "A3"

// Cast returns all clients that the stories for a lock need, and those that share a node. A
// semaphore needs enough to fill it while two clients are busy.
func (l *Lock) Cast() (clients []string, nodes map[string]string) {
	if l.can(client.CanActors) {
		return append(l.processes(), roommate, thirdThread), map[string]string{roommate: "A", thirdThread: "A"}
	}
	return l.processes(), nil
}

// processes returns the clients that have a process of their own.
func (l *Lock) processes() (clients []string) {
	for i := range max(ideal.Players, min(l.Permits, MostPermits)+2) {
		clients = append(clients, string(rune('A'+i)))
	}
	return clients
}

// Opening returns the first story. Its trace shows what the lock can do.
func Opening() *scenarios.Scenario {
	clients, _ := new(Lock).Cast()
	return &scenarios.Scenario{
		Name: Name, Clients: clients, Key: scenarios.DefaultKey, TTL: scenarios.Duration{Time: time.Second},
		Moves: []scenarios.Move{{Name: "try", Client: clients[0]}, {Name: "outlast"}, {Name: "try", Client: clients[1]}},
	}
}

// Scenario returns the name, the clients and the moves of a story. A TTL other than 0 is its minimum lease.
func (p *Plan) Scenario(s *Story) *scenarios.Scenario {
	sc := &scenarios.Scenario{Name: Name, Assume: p.lock.Assumed}
	sc.Clients = p.lock.processes()
	if s.edges[0].from.Together {
		sc.Clients[1] = roommate
		sc.Nodes = map[string]string{roommate: "A"}
	}
	for _, e := range s.edges {
		m := scenarios.Move{Name: e.move.name, At: e.at}
		if e.who >= 0 {
			m.Client = sc.Clients[e.who]
		}
		if e.at.Doing != "" {
			m.At.By = sc.Clients[e.rival]
		}
		// A library's pause before a retry does not shrink with the lease, and may last for a second.
		mayRetryRenewal := e.move.background && e.at.Error != ""
		if (e.move.delicate || mayRetryRenewal) && !p.lock.Virtual {
			sc.TTL.Time = LongLease
		}
		if e.withholds() {
			sc.TTL.Time = LeaseSurviving(p.patience)
		}
		if e.needsReplicas() {
			sc.TTL.Time = FailoverLease
		}
		sc.Moves = append(sc.Moves, m)
		for _, name := range e.sequel {
			next := scenarios.Move{Name: name}
			if !find(name).general {
				next.Client = sc.Clients[max(e.who, 0)]
			}
			sc.Moves = append(sc.Moves, next)
		}
	}
	return sc
}

// NeedsCluster reports whether a story tells the servers of a cluster apart. For other stories,
// one member is as good as several.
func NeedsCluster(sc *scenarios.Scenario) bool {
	return NeedsReplicas(sc) || slices.ContainsFunc(sc.Moves, func(m scenarios.Move) bool { return find(m.Name).divides })
}

// NeedsLongLease reports whether a story mostly waits for something that does not shrink with the lease.
func NeedsLongLease(sc *scenarios.Scenario) bool { return Withholds(sc) || NeedsReplicas(sc) }

// NeedsNewProcesses reports whether a client's release overtakes a request that its library sends in the background.
// The first such request may take further round trips, as for a script that the server does not know yet.
// The same goes for a story that races the first use of a library.
func NeedsNewProcesses(sc *scenarios.Scenario) bool {
	return racesFirstUse(sc) || slices.ContainsFunc(sc.Moves, func(m scenarios.Move) bool {
		return m.At.By == m.Client && m.At.Doing == "release" && m.At.To != ""
	})
}

// NeedsOwnServers reports whether a story would disturb other stories on the same servers.
func (l *Lock) NeedsOwnServers(sc *scenarios.Scenario) bool {
	return NeedsReplicas(sc) || slices.ContainsFunc(sc.Moves, func(made scenarios.Move) bool {
		m := find(made.Name)
		dividesCluster := m.divides && l.Quorum
		return m.fault.onServers || m.strains || dividesCluster
	})
}

// WithFaults returns the lock with only some kinds of faults; nil means all.
func (l Lock) WithFaults(kinds []string) Lock {
	l.Faults = slices.DeleteFunc(slices.Clone(l.Faults), func(id string) bool {
		return kinds != nil && !slices.ContainsFunc(kinds, func(kind string) bool { return id == kind || id == fault{kind, true}.id() })
	})
	if kinds != nil && !slices.Contains(kinds, client.Cancel) {
		l.Can = slices.DeleteFunc(slices.Clone(l.Can), func(c string) bool { return c == client.CanCancel })
	}
	return l
}

// Gaps returns the entries under "Not tested" for the moves that the lock has, but that cannot be made here.
func (l *Lock) Gaps() (gaps []string) {
	var names []string
	for _, m := range table {
		switch {
		case !l.has(&m) || l.offers(&m):
		case m.gap != "" && !m.offered(l):
			gaps = append(gaps, m.gap)
		default:
			names = append(names, m.name)
		}
	}
	if len(names) > 0 {
		gaps = append(gaps, "the moves "+strings.Join(names, ", ")+" (not available here)")
	}
	return gaps
}
