package moves

import (
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
)

// This file has the moves for what the actors of one process share inside a library, such as its table of renewals.

// besideKeys is how many locks each of two actors uses in work-beside. In a table of 256 places, two of them then
// meet with a probability of 99.7 %.
const besideKeys = 40

// passOn shows whether one actor's use of a lock leaves something behind that harms the next actor.
func (p *player) passOn(i int) {
	shared := p.Seats[i].Shared
	if p.Can(client.CanReentrant) {
		p.try(i, shared)
	}
	for range p.Seats[i].Grants {
		p.release(i)
	}
	p.try(ideal.RoommateOf(i), shared)
	p.useAWhile(ideal.RoommateOf(i))
}

// workBeside shows whether the locks of one actor stand in the way of another actor's.
func (p *player) workBeside(i int) {
	// A client may have a limit, such as its pool. It releases its last lock, so that the roommate has room for one.
	p.takeMore(i, p.manyKeys("own", besideKeys+1))
	if held := len(p.cast[i].others); held > 0 {
		p.releaseAllBut(i, held-1)
		p.visitKeys(ideal.RoommateOf(i), p.manyKeys("beside", besideKeys))
	}
}
