package stories

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Limits of the lanes. A story mostly waits, so a processor serves many.
const (
	lanesPerProcessor  = 9 // with the default lease; a longer one allows up to twice as many
	mostLanes          = 64
	mostScarceLanes    = 8 // an engine has few networks, and a server few connections
	memoryPerProcessor = 800 << 20
	mostMemory         = 4 << 30
	filesPerLane       = 256 // file descriptors; generous, because spare lanes and replays need some too
	spareLanes         = 3   // idle ones of another kind
	remembered         = 3   // earlier stories of a lane that may have prepared a failure
)

// lanes plays stories in real time, each on a lane of its own. Its methods may be called concurrently.
type lanes struct {
	cast    *scenarios.Scenario // has all clients
	options run.Options
	inspect func(dir string) // see run.Lane.Close
	opening chan struct{}    // limits how many lanes start at a time
	opened  chan struct{}    // has a value if a lane has become ready since it was last read
	ceiling int              // limits the open lanes, the spare ones included

	mu       sync.Mutex
	idle     []*lane
	open     int // number of lanes that are idle or in use
	starting int // those of them that are not ready yet
	most     int
	sized    bool // most takes the memory of a lane into account
	pace     *pace
	errs     []error
}

// lane is a run.Lane with its past.
type lane struct {
	*run.Lane
	kind    kind
	earlier []*scenarios.Scenario // the latest last
}

// kind is what lanes differ in.
type kind struct {
	lease time.Duration
	nodes int
}

// newLanes opens no lane yet. most limits their number; 0 means as many as this machine has room for.
// alone is that of a story while no other is in progress.
func newLanes(cast *scenarios.Scenario, o run.Options, most int, alone timing, inspect func(string)) *lanes {
	o.NoMessages = true
	processors := runtime.GOMAXPROCS(0)
	l := &lanes{cast: cast, options: o, inspect: inspect, most: most, sized: most > 0}
	l.opening, l.opened = make(chan struct{}, (processors+1)/2), make(chan struct{}, 1)
	perProcessor := lanesPerProcessor * min(max(1, float64(o.TTL)/float64(defaultLease)), 2)
	l.ceiling = max(most, min(int(perProcessor)*processors, mostLanes))
	if most == 0 {
		l.most = l.ceiling
		if o.Runtime == run.DockerRuntime || len(o.Servers) > 0 {
			l.most = min(l.most, mostScarceLanes)
		}
		if files := new(syscall.Rlimit); syscall.Getrlimit(syscall.RLIMIT_NOFILE, files) == nil {
			l.most = max(1, int(min(uint64(l.most), files.Cur/filesPerLane)))
		}
	}
	l.pace = newPace(o.TTL, alone, processors)
	return l
}

// room returns how many stories may be in progress now.
func (l *lanes) room() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.sized {
		return 1
	}
	// A story that waited in line for a new lane would be overtaken by later ones on idle lanes.
	return min(l.pace.limit(l.most), l.open-l.starting+cap(l.opening))
}

func (l *lanes) adapt(lagged bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pace.adapt(lagged, l.most, time.Now())
}

// play plays a story on a lane that has the story's lease and number of servers.
func (l *lanes) play(ctx context.Context, t *explore.Trial) (*run.Played, error) {
	sc := t.Scenario
	one, err := l.take(ctx, kind{t.Spec.TTL, t.Spec.Nodes})
	if err != nil {
		l.adapt(true)
		return nil, fmt.Errorf("in the story %q: %w", sc.Summary, err)
	}
	played, err := one.Play(sc, moves.KeyStem(sc.Key))
	l.adapt(err != nil || l.pace.lags(t.Spec.TTL, timingOf(played.History)))
	earlier := one.earlier
	if whole := joined(earlier, sc); whole != nil { // kept processes keep what earlier stories did to them
		t.WithPast = new(t.Case)
		t.WithPast.Scenario = whole
	}
	one.earlier = append(slices.Clone(earlier[max(0, len(earlier)-remembered+1):]), sc)
	// Later stories must not be blamed for what a violation has left behind.
	reusable := !one.Spoilt() && (err != nil || played.Status != reports.Violation)
	if !l.keep(one, reusable) {
		l.discard(one)
	}
	return played, err
}

// mostOpen returns how many lanes may be open now. Even an idle lane needs a processor for its
// heartbeats. The caller must hold l.mu.
func (l *lanes) mostOpen() int { return min(l.ceiling, l.pace.limit(l.most)+spareLanes) }

// keep makes a reusable lane idle, unless too many are open. The caller must discard a lane that is not kept.
func (l *lanes) keep(one *lane, reusable bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !reusable || l.open > l.mostOpen() {
		l.open--
		return false
	}
	l.idle = append(l.idle, one)
	return true
}

// take returns an idle lane of a kind, or else a new one.
func (l *lanes) take(ctx context.Context, k kind) (*lane, error) {
	one, spare := l.reserve(k)
	if one != nil {
		return one, nil
	}
	l.opening <- struct{}{}
	defer func() { <-l.opening }()
	if spare != nil {
		l.discard(spare)
	}
	o := l.options
	o.TTL, o.Nodes = k.lease, k.nodes
	opened, err := run.OpenLane(ctx, l.cast, o)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.starting--
	if err != nil {
		l.open--
		return nil, err
	}
	if !l.sized {
		memory := min(int64(runtime.GOMAXPROCS(0))*memoryPerProcessor, mostMemory)
		l.most, l.sized = max(1, min(l.most, int(memory/max(1, opened.Memory())))), true
	}
	select {
	case l.opened <- struct{}{}:
	default:
	}
	return &lane{Lane: opened, kind: k}, nil
}

// reserve takes an idle lane of a kind. If there is none, it counts a new lane, and returns the
// idle one that must make room for it, if any.
func (l *lanes) reserve(k kind) (fitting, spare *lane) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.IndexFunc(l.idle, func(one *lane) bool { return one.kind == k }); i >= 0 {
		fitting = l.idle[i]
		l.idle = slices.Delete(l.idle, i, i+1)
		return fitting, nil
	}
	l.starting++
	if l.open >= l.mostOpen() && len(l.idle) > 0 {
		spare, l.idle = l.idle[0], l.idle[1:]
	} else {
		l.open++
	}
	return nil, spare
}

func (l *lanes) discard(one *lane) {
	err := one.Close(l.inspect)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errs = append(l.errs, err)
}

// close closes the lanes. No story may be in progress.
func (l *lanes) close() error {
	var closing sync.WaitGroup
	for _, one := range l.idle {
		closing.Go(func() { l.discard(one) })
	}
	closing.Wait()
	return errors.Join(l.errs...)
}
