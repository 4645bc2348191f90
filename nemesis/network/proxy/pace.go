package proxy

import (
	"cmp"
	"math/rand/v2"
	"time"
)

// Pace slows down one direction of each connection of a link. Zero fields have no effect.
type Pace struct {
	// All data is delayed by Delay, plus or minus a random part of Jitter. The jitter has no
	// seed, because a run could not repeat the timing of its packets anyway.
	Delay, Jitter time.Duration
	// Rate is the limit in bytes per second. Above 1000, it is rounded down to a multiple of 1000.
	Rate int
	// Slice is the size of the largest piece in bytes, and Pause is the time between two pieces.
	Slice int
	Pause time.Duration
}

// due returns when to deliver data that arrived at the proxy at the time came.
func (p Pace) due(came time.Time) time.Time {
	t := came.Add(p.Delay)
	if p.Jitter > 0 {
		t = t.Add(rand.N(2*p.Jitter) - p.Jitter)
	}
	return t
}

// and combines the paces of two slowdowns.
func (p Pace) and(q Pace) Pace {
	return Pace{
		Delay: p.Delay + q.Delay, Jitter: p.Jitter + q.Jitter, Pause: p.Pause + q.Pause,
		Rate: lowerLimit(p.Rate, q.Rate), Slice: lowerLimit(p.Slice, q.Slice),
	}
}

// lowerLimit returns the lower of two limits, where 0 means no limit.
func lowerLimit(a, b int) int { return cmp.Or(min(a, b), max(a, b)) }

// shapes reports whether the pace needs a shaper.
func (p Pace) shapes() bool { return p.Rate > 0 || p.Slice > 0 || p.Pause > 0 }
