package stories

import (
	"runtime"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// This file keeps the lanes of costly clients few. On saturated processors, one more lane plays no more
// stories, and its start makes the stories in progress late.

// fewest returns how many lanes a kind gets even on saturated processors, whose load may be that of other programs.
func (l *layout) fewest(k kind) int {
	switch {
	case k == l.usual:
		return 2 * runtime.GOMAXPROCS(0)
	case k.lease >= moves.FailoverLease:
		return runtime.GOMAXPROCS(0)
	}
	return 1
}

// mayOpen reports whether one more lane of a kind is worth its start. The caller must hold l.mu.
func (l *lanes) mayOpen(k kind) bool {
	if !l.costly() || l.openOf[k] < l.fewest(k) {
		return true
	}
	// The processors show the load of a start only later, so half of them stay free of starts.
	return !l.processors.areSaturated() && 2*l.starting < cap(l.opening)
}

// awaitLane returns an idle lane of a kind. If a new lane is worth its start, awaitLane reserves that one instead, and
// returns the lanes that must make room for it. Callers are served in their order.
func (l *lanes) awaitLane(k kind) (idle *lane, surplus []*lane) {
	stored, _ := l.turns.LoadOrStore(k, make(chan struct{}, 1))
	turn := stored.(chan struct{})
	turn <- struct{}{}
	defer func() { <-turn }()
	for {
		one, mayOpen := l.takeIdle(k)
		if one != nil {
			return one, nil
		}
		if mayOpen || !sleep.For(l.ctx, pause/2) {
			return nil, l.reserve(k)
		}
	}
}

// yields implements explore.Kind.Yields. An unusual story that would wait for its lane lets others go first.
func (l *lanes) yields(c explore.Case, inProgress []explore.Case) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.kindOf(c)
	wouldWait := k != l.usual && l.countOf(k, inProgress) >= l.openOf[k] && !l.mayOpen(k)
	return wouldWait || l.hasItsShare(c, inProgress)
}
