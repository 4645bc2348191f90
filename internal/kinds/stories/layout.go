package stories

import (
	"math"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
)

// Limits of the lanes. A story mostly waits, so a processor serves many.
const (
	lanesPerProcessor  = 9 // with the default lease; a longer one allows up to twice as many
	mostLanes          = 64
	mostScarceLanes    = 8 // an engine has few networks, and a server few connections
	memoryPerProcessor = 800 << 20
	mostMemory         = 4 << 30
	filesPerLane       = 256 // file descriptors; generous, because spare lanes and replays need some too

	startsPerProcessor = 20 * time.Second       // processor time for starting the clients of all lanes
	costlyLane         = 750 * time.Millisecond // the same for one lane; see footprint.costly
	fewestSlowLanes    = 2                      // so that one story that waits does not hold up all others
)

// kind is what lanes differ in.
type kind struct {
	lease time.Duration
	nodes int
	guest bool // it shares its servers with the other guests
	crowd bool // it has the threads for random programs
}

// footprint is what a lane needs, with memory in bytes. What is not known is zero.
type footprint struct {
	clients int64
	servers int64 // with as many nodes as the user has asked for

	start time.Duration // processor time to start its clients
	short bool          // the search is so short that it can afford fewer starts
}

// costly reports whether new clients cost so much that warm ones are worth keeping.
func (f footprint) costly() bool { return f.start >= costlyLane }

// layout says which lane each story needs, and how many lanes this machine has room for.
type layout struct {
	lock moves.Lock
	footprint
	usual   kind  // most stories need it
	most    int   // stories in progress
	ceiling int   // open lanes, the spare ones included
	budget  int64 // memory of the lanes in use
}

// newLayout returns the layout for a lock. most limits the stories in progress; 0 means as many as there is
// room for. shares is the result of run.CanShare.
func newLayout(lock moves.Lock, usual run.Spec, shares bool, f footprint, most int) layout {
	l := layout{lock: lock, footprint: f, usual: kind{lease: usual.TTL, nodes: usual.Nodes, guest: shares}, most: most, budget: math.MaxInt64 / 2}
	processors := runtime.GOMAXPROCS(0)
	perProcessor := lanesPerProcessor * min(max(1, float64(usual.TTL)/float64(defaultLease)), 2)
	if l.ceiling = max(most, min(int(perProcessor)*processors, mostLanes)); most > 0 {
		return l
	}
	l.budget = min(int64(processors)*memoryPerProcessor, mostMemory)
	l.most = min(l.ceiling, int(l.budget/l.size(l.usual)))
	if f.start > 0 {
		affordable := int(time.Duration(processors) * startsPerProcessor / f.start)
		if f.short {
			affordable /= 4
		}
		l.most = min(l.most, max(affordable, fewestSlowLanes))
	}
	if usual.Runtime == run.DockerRuntime || len(usual.Servers) > 0 {
		l.most = min(l.most, mostScarceLanes)
	}
	if files := new(syscall.Rlimit); syscall.Getrlimit(syscall.RLIMIT_NOFILE, files) == nil {
		l.most = max(1, int(min(uint64(l.most), files.Cur/filesPerLane)))
	}
	return l
}

// spareMemory returns what idle lanes may use on top of the budget.
func (l *layout) spareMemory() int64 {
	if l.costly() {
		return l.budget / 3
	}
	return 0
}

// kindOf returns the kind of lane on which a case is played. A story gets a longer lease if it needs
// protection from a busy machine, so it gets its own servers too. One that withholds a message needs none.
func (l *layout) kindOf(c explore.Case) kind {
	protected := c.Spec.TTL != l.usual.lease && !moves.Withholds(c.Scenario)
	guest := l.usual.guest && !protected && !l.lock.NeedsOwnServers(c.Scenario)
	crowd := moves.ProgramOf(c.Scenario) != nil && slices.Contains(l.lock.Can, client.CanActors)
	return kind{c.Spec.TTL, c.Spec.Nodes, guest, crowd}
}

// size returns the memory of a lane. That is at least a byte, and at most the budget.
func (l *layout) size(k kind) int64 {
	servers := l.servers
	switch {
	case k.guest:
		servers = 0
	case k.nodes == 1:
		servers /= int64(max(1, len(l.lock.Servers)))
	}
	return min(max(1, l.clients+servers), l.budget)
}

// hasItsShare reports whether enough stories of a case's kind are in progress. Stories that need an unusual lane
// take turns on a few, because a new lane costs more than several stories.
func (l *layout) hasItsShare(c explore.Case, inProgress []explore.Case) bool {
	k := l.kindOf(c)
	if k == l.usual {
		return false
	}
	share := l.most / 4
	if moves.NeedsLongLease(c.Scenario) { // they wait for so long that the search would end with them
		share = l.most / 2
	}
	most := max(1, min(share, int(l.budget/2/l.size(k))))
	return l.countOf(k, inProgress) >= most
}

// countOf returns how many cases need a kind of lane.
func (l *layout) countOf(k kind, cases []explore.Case) (n int) {
	for _, c := range cases {
		if l.kindOf(c) == k {
			n++
		}
	}
	return n
}

// replays returns how many replays at the production lease may be in progress. Replays mostly wait, so many
// run at once. Together they may use twice the memory budget of the lanes.
func (l *layout) replays() int {
	fitting := 2 * (l.budget / l.size(kind{nodes: l.usual.nodes}))
	return int(min(fitting, int64(l.ceiling), 2*int64(l.most)))
}
