package moves

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/verdict"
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
	p.unknown = true
	if p.rehearsing() {
		return
	}
	v := Vanishing{Waited: isWaiting(p.seats[i]), Lease: p.lease}
	wasFull := !p.admits(false)
	began := time.Now()
	silence := p.inject(partition, map[string]string{"mode": "drop", "peers": strings.Join(p.Servers, ",")}, []string{p.cast[i].name})
	p.die(i)

	p.hurry = p.lease // the dead client's transaction may block others
	if holder := slices.IndexFunc(p.seats[:], func(a seat) bool { return a.grants > 0 }); v.Waited && holder >= 0 {
		p.release(holder)
	}
	p.left = seat{}
	measurable := wasFull && p.admits(false)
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
	waiter := slices.IndexFunc(p.seats[:], isWaiting)
	switch askers := p.askers(); {
	case !p.admits(false):
		return true
	case waiter >= 0:
		return p.awaitAny([]int{waiter}, within)
	case len(askers) > 0 && !p.unanswered():
		return p.take(askers[len(askers)-1], false, within)
	}
	return false
}
