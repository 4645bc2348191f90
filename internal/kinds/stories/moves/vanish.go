package moves

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
)

// Vanishing is what became of the lock after the host of a client had vanished.
type Vanishing struct {
	Waited bool          `json:"waited,omitempty"` // the client waited for the lock, and the holder then released it
	Taken  time.Duration `json:"taken_ns"`         // for how long the lock stayed taken
	Lease  time.Duration `json:"lease_ns"`
	// UntilClosed means that the lock became free only when the story closed the connections, as a server's TCP
	// keepalive does in the end.
	UntilClosed bool `json:"until_closed,omitempty"`
}

// Leases returns for how many leases the lock stayed taken. It is infinite if nothing freed the lock by itself.
func (v Vanishing) Leases() float64 {
	if v.UntilClosed {
		return math.Inf(1)
	}
	return float64(v.Taken) / float64(v.Lease)
}

// vanish kills a client behind a cut that drops all data, so that the servers never see its connections end.
func (p *player) vanish(i int) {
	v := Vanishing{Waited: ideal.IsWaiting(p.Seats[i]), Lease: p.lease}
	wasFull := !p.Admits(false)
	began := time.Now()
	silence := p.inject(partition, map[string]string{"mode": "drop", "peers": strings.Join(p.lock.Servers, ",")}, []string{p.cast[i].name})
	p.die(i)

	p.hurry = p.lease // the dead client's transaction may block others
	if holder := slices.IndexFunc(p.Seats[:], ideal.HasGrant); v.Waited && holder >= 0 {
		p.release(holder)
	}
	p.Left = ideal.Seat{}
	measurable := wasFull && p.Admits(false)
	freed := !measurable || p.awaitSuccessor(verdict.Patience(p.lease, false))
	v.Taken = time.Since(began)
	p.hurry = 0
	p.heal(silence)

	v.UntilClosed = !freed && p.awaitSuccessor(p.grace())
	if measurable && freed || v.UntilClosed {
		p.vanishings = append(p.vanishings, v)
	}
}

// awaitSuccessor reports whether the lock is full again within some time. A free client asks for it, unless one waits.
func (p *player) awaitSuccessor(within time.Duration) bool {
	p.awaitAnswers()
	waiter := slices.IndexFunc(p.Seats[:], ideal.IsWaiting)
	switch askers := p.Askers(); {
	case !p.Admits(false):
		return true
	case waiter >= 0:
		return p.awaitAny([]int{waiter}, within)
	case len(askers) > 0 && !p.unanswered():
		return p.take(askers[len(askers)-1], false, within)
	}
	return false
}
