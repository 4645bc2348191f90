package stories

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	pause              = 20 * time.Millisecond // without events for this long, a story counts as waiting
	activePerProcessor = 3                     // stories that are not waiting
	spareLanes         = 3                     // idle ones of another kind
	keepFactor         = 5                     // an idle lane of an unusual kind is kept for this multiple of its start-up time
	remembered         = 3                     // earlier stories of a lane that may have prepared a failure
)

// lanes plays stories in real time, each on a lane of its own. Its methods may be called concurrently.
type lanes struct {
	layout
	cast    *scenarios.Scenario // has all clients
	options run.Options
	inspect func(dir string) // see run.Lane.Close

	ctx     context.Context // of all lanes
	cancel  context.CancelCauseFunc
	opening chan struct{}       // limits how many lanes start at a time
	playing *semaphore.Weighted // limits the memory of the lanes in use
	early   sync.WaitGroup      // see openEarly
	turns   sync.Map            // for each kind, a channel with an entry for the story that gets the next lane

	hosting sync.Mutex
	hosts   []*run.Host // all but the last have died

	mu         sync.Mutex
	idle       []*lane
	busy       []*lane      // those that play a story
	open       int          // number of lanes that are idle or in use
	openOf     map[kind]int // the same for each kind
	starting   int          // those of them that are not ready yet
	memory     int64        // of the open lanes
	pace       *pace
	processors processors

	err error // from closing lanes
}

// lane is a run.Lane with its past.
type lane struct {
	*run.Lane
	kind    kind
	earlier []*scenarios.Scenario // the latest last

	waits bool // its last story mostly waits; see moves.NeedsLongLease

	took      time.Duration // to open
	idleSince time.Time
}

// newLanes opens no lane yet. The caller must close the result.
func newLanes(ctx context.Context, cast *scenarios.Scenario, o run.Options, plan layout, inspect func(string)) *lanes {
	o.NoMessages = true
	l := &lanes{layout: plan, cast: cast, options: o, inspect: inspect, playing: semaphore.NewWeighted(plan.budget)}
	l.ctx, l.cancel = context.WithCancelCause(ctx)
	l.openOf = map[kind]int{}
	l.opening = make(chan struct{}, runtime.GOMAXPROCS(0))
	l.paceAfter(timing{})
	return l
}

// paceAfter sets the pace from the timing of a story beside which no other was played.
func (l *lanes) paceAfter(alone timing) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pace = newPace(l.usual.lease, alone, runtime.GOMAXPROCS(0))
}

// openEarly opens usual lanes in the background until ctx ends, one at a time. It leaves room for the first story.
func (l *lanes) openEarly(ctx context.Context) {
	usual := l.usual
	l.early.Go(func() {
		for n := 1; n < l.most && ctx.Err() == nil; n++ {
			one, err := l.add(usual, l.reserve(usual))
			if err != nil {
				return // the first story that needs a lane reports the error
			}
			l.putBack(one, true)
		}
	})
}

// stopSharing gives each further story servers of its own. Only the goroutine of the search may call it.
func (l *lanes) stopSharing() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.usual.guest = false
}

// room returns how many stories may be in progress now.
func (l *lanes) room() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	inUse := l.open - len(l.idle)
	kept := 0
	free := l.budget + l.spareMemory() - l.memory
	for _, one := range l.idle {
		if l.worthKeeping(one) {
			kept++
		} else {
			free += l.size(one.kind)
		}
	}
	// A story that waited in line for a new lane would be overtaken by later ones on idle lanes.
	ready := l.open - kept - l.starting + cap(l.opening)
	// More stories that are not waiting would only make each other late.
	unhurried := activePerProcessor * runtime.GOMAXPROCS(0)
	for _, one := range l.busy {
		// An unanswered request may only be slow, so it counts as waiting only after half a lease.
		if quiet, asked := one.Quiet(); quiet > pause && (!asked || quiet > one.kind.lease/2) {
			unhurried++
		}
	}
	return max(1, min(l.paced(), l.ceiling-kept, inUse+int(free/l.size(l.usual)), ready, unhurried))
}

// paced returns how many stories the pace allows. Those with a long lease need hardly any processor, so they
// come on top. The caller must hold l.mu.
func (l *lanes) paced() int {
	n := l.pace.limit(l.most)
	for _, one := range l.busy {
		if one.waits {
			n++
		}
	}
	return min(n, l.most)
}

// adapt changes the pace after a story. played is nil if the story could not be played.
func (l *lanes) adapt(lease time.Duration, played *run.Played) {
	lagged := played == nil || l.pace.lags(lease, timingOf(played.History))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pace.adapt(lagged, l.most, time.Now())
}

// play plays a story on a lane of its kind. The end of ctx ends all lanes.
func (l *lanes) play(ctx context.Context, t *explore.Trial) (*run.Played, error) {
	defer context.AfterFunc(ctx, func() { l.cancel(context.Cause(ctx)) })()
	l.mu.Lock()
	sc, k := t.Scenario, l.kindOf(t.Case)
	l.mu.Unlock()
	t.Shared = k.guest
	if err := l.playing.Acquire(ctx, l.size(k)); err != nil {
		return nil, err
	}
	defer l.playing.Release(l.size(k))
	one, err := l.take(k)
	if err != nil {
		l.adapt(k.lease, nil)
		return nil, fmt.Errorf("in the story %q: %w", sc.Summary, err)
	}
	l.mu.Lock()
	one.waits = moves.NeedsLongLease(sc)
	l.busy = append(l.busy, one)
	l.mu.Unlock()
	played, err := one.Play(sc, moves.KeyStem(sc.Key))
	if moves.ProgramOf(sc) == nil { // the threads of a program delay each other
		l.adapt(k.lease, played)
	}
	earlier := one.earlier
	if whole := joined(earlier, sc); whole != nil { // kept processes keep what earlier stories did to them
		t.WithPast = new(t.Case)
		t.WithPast.Scenario = whole
	}
	one.earlier = append(slices.Clone(earlier[max(0, len(earlier)-remembered+1):]), sc)
	// Later stories must not be blamed for what a violation has left behind.
	l.putBack(one, !one.Spoilt() && (err != nil || played.Status != reports.Violation))
	return played, err
}

// count adds n to the open lanes of a kind. The caller must hold l.mu.
func (l *lanes) count(k kind, n int) {
	l.open += n
	l.openOf[k] += n
	l.memory += int64(n) * l.size(k)
}

// worthKeeping reports whether an idle lane of an unusual kind keeps its room, because it was slow to open.
func (l *lanes) worthKeeping(one *lane) bool {
	return one.kind != l.usual && time.Since(one.idleSince) < keepFactor*one.took
}

// surplus takes idle lanes away while too many are open. Even an idle lane needs a processor for the
// heartbeats of its own servers. The caller must hold l.mu, and discard the lanes.
func (l *lanes) surplus() (taken []*lane) {
	l.idle = slices.DeleteFunc(l.idle, func(one *lane) bool {
		fits := l.open <= l.ceiling && l.memory <= l.budget+l.spareMemory()
		// A costly lane stays, because opening it again would slow the pace further.
		withinPace := one.kind.guest || l.costly() || l.open <= l.paced()+spareLanes
		if fits && withinPace || l.worthKeeping(one) {
			return false
		}
		l.count(one.kind, -1)
		taken = append(taken, one)
		return true
	})
	return taken
}

// putBack makes a lane idle, or closes it.
func (l *lanes) putBack(one *lane, reusable bool) { l.discard(l.keep(one, reusable)...) }

// keep makes a reusable lane idle, and returns the lanes that the caller must discard.
func (l *lanes) keep(one *lane, reusable bool) []*lane {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.busy = slices.DeleteFunc(l.busy, func(other *lane) bool { return other == one })
	if !reusable {
		l.count(one.kind, -1)
		return []*lane{one}
	}
	l.idle, one.idleSince = append(l.idle, one), time.Now()
	return l.surplus()
}

// take returns an idle lane of a kind, or else a new one.
func (l *lanes) take(k kind) (*lane, error) {
	one, surplus := l.awaitLane(k)
	if one != nil {
		return one, nil
	}
	return l.add(k, surplus)
}

// takeIdle returns an idle lane of a kind. If there is none, it reports whether a new one may open.
func (l *lanes) takeIdle(k kind) (_ *lane, mayOpen bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.IndexFunc(l.idle, func(one *lane) bool { return one.kind == k })
	if i < 0 {
		return nil, l.mayOpen(k)
	}
	one := l.idle[i]
	l.idle = slices.Delete(l.idle, i, i+1)
	return one, false
}

// add opens a lane that reserve has counted. It first closes the surplus lanes that reserve has returned.
func (l *lanes) add(k kind, surplus []*lane) (*lane, error) {
	l.opening <- struct{}{}
	defer func() { <-l.opening }()
	l.discard(surplus...)
	began := time.Now()
	opened, err := l.openLane(k)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.starting--; err != nil {
		l.count(k, -1)
		return nil, err
	}
	return &lane{Lane: opened, kind: k, took: time.Since(began)}, nil
}

// reserve counts a new lane, and returns the idle ones that must make room for it.
func (l *lanes) reserve(k kind) []*lane {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.starting++
	l.count(k, 1)
	return l.surplus()
}

func (l *lanes) openLane(k kind) (_ *run.Lane, err error) {
	if l.ctx.Err() != nil { // those that waited in line must not start servers, one after another
		return nil, context.Cause(l.ctx)
	}
	o := l.options
	o.TTL, o.Nodes = k.lease, k.nodes
	if k.guest {
		if o.Host, err = l.host(o); err != nil {
			return nil, err
		}
	}
	cast := *l.cast
	if k.crowd {
		cast.Clients, cast.Nodes = l.lock.Crowd()
	}
	return run.OpenLane(l.ctx, &cast, o)
}

// host returns the servers that guests share. It starts them unless they are running.
func (l *lanes) host(o run.Options) (*run.Host, error) {
	o.TTL = l.usual.lease // the servers must grant the shortest lease of their guests
	l.hosting.Lock()
	defer l.hosting.Unlock()
	if n := len(l.hosts); n > 0 && l.hosts[n-1].Err() == nil {
		return l.hosts[n-1], nil
	}
	h, err := run.OpenHost(l.ctx, l.cast, o)
	if err == nil {
		l.hosts = append(l.hosts, h)
	}
	return h, err
}

// discard closes lanes that no longer count as open.
func (l *lanes) discard(some ...*lane) {
	errs := make([]error, len(some))
	var closing sync.WaitGroup
	for i, one := range some {
		closing.Go(func() { errs[i] = one.Close(l.inspect) })
	}
	closing.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = errors.Join(append(errs, l.err)...)
}

// closeIdle closes the lanes, but not their hosts. No story may be in progress, and none may follow.
func (l *lanes) closeIdle() {
	l.cancel(nil)
	l.early.Wait()
	l.discard(l.idle...)
	l.idle = nil
}

// close closes the lanes. No story may be in progress.
func (l *lanes) close() error {
	l.closeIdle()
	for _, h := range l.hosts {
		l.err = errors.Join(l.err, h.Close())
	}
	return l.err
}
