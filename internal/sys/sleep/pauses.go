package sleep

import "time"

// Pauses records the periods in which a caller has let time pass on purpose. The rest of its time went to the machine.
type Pauses []struct{ from, to time.Time }

// Add adds the time since from, but at most d. It replaces the pauses within that time.
func (p *Pauses) Add(from time.Time, d time.Duration) {
	for n := len(*p); n > 0 && !(*p)[n-1].from.Before(from); n-- {
		*p = (*p)[:n-1]
	}
	*p = append(*p, struct{ from, to time.Time }{from, from.Add(min(d, time.Since(from)))})
}

// Since returns how long the caller has paused since t.
func (p Pauses) Since(t time.Time) (sum time.Duration) {
	for _, s := range p {
		sum += max(0, min(s.to.Sub(s.from), s.to.Sub(t)))
	}
	return sum
}
