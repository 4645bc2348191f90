package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/reports"
)

// This file keeps the state in step with the real clock. It tells a lease that the story let run out
// from one that a slow machine used up.

// noteLapses ends the grants whose leases have run out.
func (p *player) noteLapses() {
	lapse := func(a *seat, since time.Time) bool {
		if time.Since(since) < p.leases(safeLease) {
			return false
		}
		a.grip, p.late = expired, p.late || p.pauses.Since(since) < p.leases(mostPause)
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

// stopRenewals notes that a client's last lease begins now at the latest, if it renews by itself.
func (p *player) stopRenewals(i int) {
	if !p.rehearsing() && p.can(client.CanKeep) {
		p.cast[i].since = time.Now()
	}
}

// outlasts reports whether a pause of so many half leases ends the lease of a living client, or keeps
// a client frozen or cut off for a whole lease.
func (m *ideal) outlasts(halves int) bool {
	return m.some(func(a seat) bool {
		stalled := !a.health.connected() && a.health != down
		return m.lapses(a) && a.grip == aging || halves > 1 && (m.lapses(a) || stalled)
	})
}
