package stories

import (
	"runtime"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// This file limits the number of lanes for clients that are costly to start. When the processors are fully
// busy, another lane does not speed up the search, and starting it delays the stories in progress.

// fewest returns how many lanes of a kind may always open. Without this minimum, load from other programs
// could stall the search.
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
	// The measured load lags behind, so only one lane starts at a time for every two processors.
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

// yields implements explore.Kind.Yields. A story that needs an unusual kind of lane lets other stories
// go first, if no such lane is available or its kind already has its share.
func (l *lanes) yields(c explore.Case, inProgress []explore.Case) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.kindOf(c)
	wouldWait := k != l.usual && l.countOf(k, inProgress) >= l.openOf[k] && !l.mayOpen(k)
	return wouldWait || l.hasItsShare(c, inProgress)
}
