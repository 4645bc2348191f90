package moves

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
)

// This file tells a situation in words for users. The words of ideal.State.Situation are names in the plan.

var gripWords = [...]string{
	ideal.Idle:       "neither holds the lock nor waits for it",
	ideal.Done:       "has released the lock",
	ideal.Holds:      "holds the lock",
	ideal.Aging:      "holds the lock late in its lease",
	ideal.Expired:    "has let its lease run out",
	ideal.Superseded: "has lost the lock to another client",
	ideal.Waits:      "waits for the lock",
}

var healthWords = [...]string{
	ideal.Shaken: "has just lost its connections",
	ideal.Ahead:  "has its clock set ahead",
	ideal.Behind: "has its clock set back",
	ideal.Apart:  "is refused by the servers",
	ideal.Cut:    "is partitioned",
	ideal.Frozen: "is paused",
	ideal.Down:   "is not running",
}

// circumstances says how the client of a move stands, and then the others that are involved. who may be
// ideal.Nobody.
func (p *player) circumstances(who int) string {
	var parts []string
	for i, a := range p.Seats {
		words := p.cast[i].name + " " + gripWords[a.Grip]
		if a.Health != ideal.Up {
			words += " and " + healthWords[a.Health]
		}
		if i == who {
			parts = slices.Insert(parts, 0, words)
		} else if !a.Grip.Free() || a.Health != ideal.Up {
			parts = append(parts, words)
		}
	}
	if len(parts) == 0 {
		parts = append(parts, "nobody holds the lock or waits for it")
	}
	if p.Minority {
		parts = append(parts, "a minority of the servers is down")
	}
	if p.Lagging {
		parts = append(parts, "the replica is behind")
	}
	return strings.Join(parts, ", and ")
}
