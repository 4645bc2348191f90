package moves

import (
	"reflect"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/scenarios"
)

// A wrong clock does not move the kernel's timers. So a clock that is ahead makes a sleep until a time of day longer,
// which no real clock does. This file finds the locks whose renewals such a clock would delay.

// renewsByTimeOfDay reports whether the lock renews in the background, and its holder has a thread that sleeps until
// a time of day. It looks several times, because the thread may be awake. Outside the opening, it returns false.
func (p *player) renewsByTimeOfDay(sc *scenarios.Scenario) bool {
	const looks = 5
	renews := p.Can(client.CanKeep) || p.outlived
	if !renews || p.lock.Virtual || !reflect.DeepEqual(sc.Moves, Opening().Moves) {
		return false
	}
	for range looks {
		if p.stage.WaitsForTimeOfDay(p.cast[0].name) {
			return true
		}
		p.idle(p.briefly(tryPause), nil)
	}
	return false
}
