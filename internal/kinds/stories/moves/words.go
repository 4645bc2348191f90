package moves

import (
	"slices"
	"strings"
)

// This file tells a situation in words for users. The words of state.situation are names in the plan.

var gripWords = [...]string{
	idle:       "neither holds the lock nor waits for it",
	done:       "has released the lock",
	holds:      "holds the lock",
	aging:      "holds the lock late in its lease",
	expired:    "has let its lease run out",
	superseded: "has lost the lock to another client",
	waits:      "waits for the lock",
}

var healthWords = [...]string{
	shaken: "has just lost its connections",
	ahead:  "has its clock set ahead",
	behind: "has its clock set back",
	apart:  "is refused by the servers",
	cut:    "is cut off",
	frozen: "is frozen",
	down:   "is not running",
}

// circumstances says how the client of a move stands, and then the others that are involved. who is -1 for a
// move of no client.
func (p *player) circumstances(who int) string {
	var parts []string
	for i, a := range p.seats {
		words := p.cast[i].name + " " + gripWords[a.grip]
		if a.health != up {
			words += " and " + healthWords[a.health]
		}
		if i == who {
			parts = slices.Insert(parts, 0, words)
		} else if !a.grip.free() || a.health != up {
			parts = append(parts, words)
		}
	}
	if len(parts) == 0 {
		parts = append(parts, "nobody holds the lock or waits for it")
	}
	if p.minority {
		parts = append(parts, "a minority of the servers is down")
	}
	if p.lagging {
		parts = append(parts, "the replica is behind")
	}
	return strings.Join(parts, ", and ")
}
