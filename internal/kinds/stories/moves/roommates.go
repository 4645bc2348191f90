package moves

import "github.com/lockcheck/lockcheck/internal/client"

// This file has the moves for what the actors of one process share inside a library, such as its table of renewals.

// besideKeys is how many locks each of two actors uses in work-beside. In a table of 256 places, two of them then
// meet with a probability of 99.7 %.
const besideKeys = 40

func (s state) hasRoommate(i int) bool { return s.together && i < 2 }

// roommateOf returns the other client in the process of a client that has a roommate.
func roommateOf(i int) int { return 1 - i }

// passOn shows whether one actor's use of a lock leaves something behind that harms the next actor.
func (p *player) passOn(i int) {
	p.unknown = true
	shared := p.seats[i].shared
	if p.can(client.CanReentrant) {
		p.try(i, shared)
	}
	for range p.seats[i].grants {
		p.release(i)
	}
	p.try(roommateOf(i), shared)
	p.useAWhile(roommateOf(i))
}

// workBeside shows whether the locks of one actor stand in the way of another actor's.
func (p *player) workBeside(i int) {
	p.unknown = true
	if p.rehearsing() {
		return
	}
	// A client may have a limit, such as its pool. It releases its last lock, so that the roommate has room for one.
	p.takeMore(i, p.manyKeys("own", besideKeys+1))
	if held := len(p.cast[i].others); held > 0 {
		p.releaseAllBut(i, held-1)
		p.visitKeys(roommateOf(i), p.manyKeys("beside", besideKeys))
	}
}
