package ideal

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/client"
)

// Model is a correct lock in some state. A copy is independent of the original.
type Model struct {
	State
	Delayed bool // a pause has ended the lease of a living client, or has stalled a client for a whole lease

	capabilities []string
	permits      int
}

// New returns a lock with some capabilities of the client protocol. permits is 0 unless the lock is a semaphore.
func New(capabilities []string, permits int, s State) Model {
	return Model{State: s, capabilities: capabilities, permits: max(1, permits)}
}

// Can reports whether the lock has a capability.
func (m *Model) Can(capability string) bool { return slices.Contains(m.capabilities, capability) }

// Permits returns how many writers may hold the lock at once.
func (m *Model) Permits() int { return m.permits }

// Admits reports whether the lock would be granted now.
func (m *Model) Admits(shared bool) bool {
	holders := 0
	for _, a := range append(m.Seats[:], m.Left) {
		if a.Grip.Stands() && !(shared && a.Shared) {
			holders++
		}
	}
	return holders < m.permits
}

// WouldGrant reports whether a client would get the lock now.
func (m *Model) WouldGrant(i int, shared bool) bool {
	a := m.Seats[i]
	return a.Health.Connected() && (a.Grip.Stands() || m.Admits(shared))
}

// Lapses reports whether time alone ends a client's grant.
func (m *Model) Lapses(a Seat) bool {
	renewsItself := m.Can(client.CanKeep) && a.Health.Connected()
	return a.Grip.Stands() && m.Can(client.CanLease) && !renewsItself
}

// MustRenew reports whether a holder keeps the lock only by renewals on request. Without a lease,
// they may be what keeps its session alive.
func (m *Model) MustRenew(a Seat) bool {
	onRequest := m.Can(client.CanRenew) && !m.Can(client.CanKeep)
	return a.Grip.Stands() && a.Health.Connected() && onRequest
}

// Writes reports whether a holder is the only one, so that it may write.
func (m *Model) Writes(a Seat) bool { return !a.Shared && m.permits == 1 }

// Doubt notes that correct locks may differ from now on, if a condition is met.
func (m *Model) Doubt(condition bool) { m.Unknown = m.Unknown || condition }

// Begin comes before each move. who may be Nobody.
func (m *Model) Begin(who int) {
	if who == Nobody {
		return
	}
	m.Restarted = false
	if m.Seats[who].Health == Shaken {
		m.Seats[who].Health = Up
	}
}

// Settle comes after each move, when the waiters have had their turn.
func (m *Model) Settle() {
	if m.Weight() > 1 {
		m.ForgetRelease() // it matters only while little else has happened
	}
}

// Supersede notes that somebody got the lock: expired grants are gone from the servers, and so are
// grants that should have kept that client out.
func (m *Model) Supersede(by int, shared bool) {
	despite := !m.Admits(shared)
	for i := range m.Seats {
		a := &m.Seats[i]
		gone := a.Grip == Expired || a.Grip.Stands() && despite
		if i != by && gone {
			a.Grip = Superseded
			a.Past = Plain
		}
	}
	if despite || !m.Left.Grip.Stands() {
		m.Left = Seat{}
	}
}

// Grant gives a client the lock.
func (m *Model) Grant(i int, shared bool, how Past) {
	a := &m.Seats[i]
	if !a.Grip.Stands() {
		m.Supersede(i, shared)
		a.Past = how
	}
	if !m.Can(client.CanReentrant) {
		a.Grants = 0
	}
	a.Grip = Holds
	a.Shared = shared
	a.Grants++
}

// Queue makes a client a waiter.
func (m *Model) Queue(i int, shared bool) {
	m.Seats[i].Grip = Waits
	m.Seats[i].Shared = shared
}

// NextWaiters returns the waiters that can get the lock now.
func (m *Model) NextWaiters() (next []int) {
	for i, a := range m.Seats {
		switch {
		case a.Grip != Waits || !m.Admits(a.Shared):
		case a.Health.Connected():
			next = append(next, i)
		case !m.Can(client.CanLease):
			m.Unknown = true // the server may grant the lock to a client that cannot know
		}
	}
	m.Doubt(len(next) > 1)
	return next
}

// Extend begins a new lease of a client.
func (m *Model) Extend(i int) {
	a := &m.Seats[i]
	a.Grip = Holds
	if a.Past != Several {
		a.Past = Renewed
	}
}

// Release takes one grant from a client.
func (m *Model) Release(i int) {
	a := &m.Seats[i]
	nested := a.Grants > 1
	m.Doubt(a.Health == Apart || nested && a.Grip.Lost())
	if nested {
		a.Grants--
		a.Past = Unnested
		return
	}
	m.ForgetRelease()
	*a = Seat{Grip: Done, Health: a.Health}
}

// ForgetRelease forgets who released the lock last.
func (m *Model) ForgetRelease() {
	for i := range m.Seats {
		if m.Seats[i].Grip == Done {
			m.Seats[i].Grip = Idle
		}
	}
}

// Pass lets halves of a lease pass, each a little more than that.
func (m *Model) Pass(halves int) {
	m.Delayed = m.Delayed || m.Some(func(a Seat) bool {
		if halves > 1 {
			return m.Lapses(a) || a.Health.Stalled()
		}
		return m.Lapses(a) && a.Grip == Aging
	})
	m.age(halves)
}

// Keep lets two leases pass, in which a holder keeps its lock.
func (m *Model) Keep(i int) {
	kept := m.Seats[i]
	m.age(2)
	m.Seats[i] = kept
}

func (m *Model) age(halves int) {
	for range halves {
		for i, a := range m.Seats {
			if m.Lapses(a) {
				m.Seats[i].Grip++
			}
		}
		if m.Left.Grip.Stands() {
			m.Left.Grip++
		}
	}
	if halves < 2 {
		return
	}
	m.ForgetRelease()
	for i, a := range m.Seats {
		if IsWaiting(a) {
			m.Seats[i].Past = Long
		}
	}
}

// Harm changes the health of a client's node.
func (m *Model) Harm(i int, h Health) {
	a := &m.Seats[i]
	a.Health = h
	losesConnection := h == Apart || h == Cut
	if losesConnection && a.Grip.Stands() && !m.Can(client.CanLease) {
		a.Grip = Expired // the session may end with the connection
		m.Doubt(h == Cut)
	}
}

// Mend heals a client's node.
func (m *Model) Mend(i int) {
	a := &m.Seats[i]
	a.Health = Up
	if a.Grip == Aging && m.Can(client.CanKeep) {
		a.Grip = Holds
		a.Past = Renewed
	}
}

// Reconnect heals a client's node after a reset, which is too brief for a renewal.
func (m *Model) Reconnect(i int) {
	grip := m.Seats[i].Grip
	m.Mend(i)
	m.Seats[i].Grip = grip
	m.Seats[i].Health = Shaken
}

// Process returns the clients in the process of a client, with that one.
func (m *Model) Process(i int) (all []int) {
	for other := range m.Seats {
		if m.ShareProcess(i, other) {
			all = append(all, other)
		}
	}
	return all
}

// End removes a client. It reports whether that leaves a grant, which stays until its lease is over.
func (m *Model) End(i int) (left bool) {
	a := m.Seats[i]
	left = a.Grants > 0 && a.Grip != Superseded && m.Can(client.CanLease)
	if left {
		m.Left = Seat{Grip: a.Grip, Shared: a.Shared}
	}
	m.Seats[i] = Seat{Health: Down}
	return left
}

// FreeAtExit follows the shutdown of a holder. It returns the client that must get the lock at once, or Nobody.
func (m *Model) FreeAtExit() (successor int) {
	if !m.Can(client.CanLease) {
		return Nobody
	}
	if !m.Can(client.CanShutDown) {
		m.Unknown = true // it may release without having promised to
		return Nobody
	}
	m.Left = Seat{}
	if others := m.Askers(); len(others) > 0 && m.Admits(false) && !m.Some(IsWaiting) {
		return others[0]
	}
	return Nobody
}

// Revive gives a client a new process.
func (m *Model) Revive(i int) {
	for _, other := range m.Process(i) {
		m.Seats[other] = Seat{}
	}
}
