package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/reports"
)

// This file keeps the state in step with the real clock. It tells a lease that the story let run out
// from one that a slow machine used up.

// noteLapses ends the grants whose leases have run out.
func (p *player) noteLapses() {
	lapse := func(a *ideal.Seat, since time.Time) bool {
		if time.Since(since) < p.leases(safeLease) {
			return false
		}
		a.Grip = ideal.Expired
		p.late = p.late || p.pauses.Since(since) < p.leases(mostPause)
		return true
	}
	for i, a := range p.Seats {
		if p.Lapses(a) && lapse(&p.Seats[i], p.cast[i].since) {
			p.escalate(reports.LongDelay)
		}
	}
	if p.Left.Grip.Stands() {
		lapse(&p.Left, p.leftSince)
	}
}

// stopRenewals notes that a client's last lease begins now at the latest, if it renews by itself.
func (p *player) stopRenewals(i int) {
	if p.Can(client.CanKeep) {
		p.cast[i].since = time.Now()
	}
}
