package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/reports"
)

// This file keeps the state in step with the real clock. It tells a lease that the story let run out
// from one that a slow machine used up.

// Parts of a lease.
const (
	safeLease = 0.95 // for so long, the state relies on a lease
	mostPause = 0.8  // a story that pauses for so long cannot expect a lease to last
)

// span is a period of time.
type span struct{ from, to time.Time }

// paused notes that the story has let time pass on purpose, for at most d.
func (p *player) paused(from time.Time, d time.Duration) {
	s := span{from, from.Add(min(d, time.Since(from)))}
	for n := len(p.pauses); n > 0 && !p.pauses[n-1].from.Before(from); n-- {
		p.pauses = p.pauses[:n-1] // it is a part of the new one
	}
	p.pauses = append(p.pauses, s)
}

// pausedSince returns how long the story has paused since t.
func (p *player) pausedSince(t time.Time) (sum time.Duration) {
	for _, s := range p.pauses {
		sum += max(0, min(s.to.Sub(s.from), s.to.Sub(t)))
	}
	return sum
}

// noteLapses ends the grants whose leases have run out.
func (p *player) noteLapses() {
	lapse := func(a *seat, since time.Time) bool {
		if time.Since(since) < p.leases(safeLease) {
			return false
		}
		a.grip, p.late = expired, p.late || p.pausedSince(since) < p.leases(mostPause)
		return true
	}
	for i, a := range p.seats {
		if p.lapses(a) && lapse(&p.seats[i], p.cast[i].since) {
			p.escalate(reports.LongDelay)
		}
	}
	if p.left.grip.stands() {
		lapse(&p.left, p.leftSince)
	}
}

// stopRenewals notes that an actor's last lease begins now at the latest, if its client renews by itself.
func (p *player) stopRenewals(i int) {
	if !p.rehearsing() && p.can(client.CanKeep) {
		p.cast[i].since = time.Now()
	}
}

// outlasts reports whether halves of a lease are a delay that outlasts the lease of a living actor.
func (m *ideal) outlasts(halves int) bool {
	return m.some(func(a seat) bool {
		stalled := !a.health.connected() && a.health != down
		return m.lapses(a) && a.grip == aging || halves > 1 && (m.lapses(a) || stalled)
	})
}
