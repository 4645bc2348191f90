package ideal

// This file says what the moves do whose effect is more than one step of model.go. Each takes the client that moves.

// HandOver gives a free lock to those who wait for it.
func (m *Model) HandOver() {
	for next := m.NextWaiters(); len(next) > 0; next = m.NextWaiters() {
		m.Grant(next[0], m.Seats[next[0]].Shared, Waited)
	}
}

func (m *Model) try(i int, shared bool) {
	if !m.WouldGrant(i, shared) {
		return
	}
	newReader := shared && !m.Seats[i].Grip.Stands()
	m.Grant(i, shared, Plain)
	m.Doubt(newReader && m.Some(IsWaiting)) // a writer that waits may keep new readers out
}

// Try asks once for the lock.
func (m *Model) Try(i int) { m.try(i, false) }

// TryShared asks once for the read lock.
func (m *Model) TryShared(i int) { m.try(i, true) }

// TryAgain asks once more, in the mode of the client's grant.
func (m *Model) TryAgain(i int) { m.try(i, m.Seats[i].Shared) }

// Wait waits for the lock.
func (m *Model) Wait(i int) { m.Queue(i, false) }

// WaitShared waits for the read lock.
func (m *Model) WaitShared(i int) { m.Queue(i, true) }

// Visit takes and releases the lock.
func (m *Model) Visit(i int) {
	m.Try(i)
	if m.Seats[i].Grants > 0 {
		m.Release(i)
	}
}

// Renew asks for a new lease.
func (m *Model) Renew(i int) {
	a := m.Seats[i]
	if a.Grip.Stands() {
		m.Extend(i)
	}
	mayGrantAnew := a.Grip.Lost() && m.Admits(a.Shared) // some locks do
	m.Doubt(a.Health == Apart || mayGrantAnew)
}

// Reenter takes and releases a lock that the client holds.
func (m *Model) Reenter(i int) {
	m.TryAgain(i)
	m.Release(i)
}

// TakeMore takes other locks besides the story's.
func (m *Model) TakeMore(i int) { m.Seats[i].Past = Several }

// TakeHundreds takes other locks, and lets a lease pass.
func (m *Model) TakeHundreds(i int) {
	m.TakeMore(i)
	m.Pass(2)
}

// Contend lets all clients take and release the lock.
func (m *Model) Contend(int) { m.ForgetRelease() }

// Rotate lets all free clients wait, and passes the lock from waiter to waiter. Client i waits at the end.
func (m *Model) Rotate(i int) {
	for _, waiter := range m.Askers() {
		m.Wait(waiter)
	}
	m.passOn()
	if IsFit(m.Seats[i]) {
		m.passOn()
	}
}

func (m *Model) passOn() {
	holders := m.FitHolders()
	if len(holders) != 1 {
		return
	}
	m.Release(holders[0])
	m.HandOver()
	if !m.Admits(false) {
		m.Wait(holders[0])
	}
}

// Linger lets half a lease pass.
func (m *Model) Linger(int) { m.Pass(1) }

// Outlast lets a lease pass.
func (m *Model) Outlast(int) { m.Pass(2) }

// Die ends the process of a client.
func (m *Model) Die(i int) {
	for _, other := range m.Process(i) {
		m.End(other)
	}
}

// ShutDown ends the process of a client, which may release its lock first.
func (m *Model) ShutDown(i int) {
	held := m.Seats[i].Grants > 0
	m.Die(i)
	if !held {
		return
	}
	if successor := m.FreeAtExit(); successor != Nobody {
		m.Visit(successor)
	}
}

// Start starts the process of a client again. Nobody knows how much of a dead client's lease that takes, so the lease passes.
func (m *Model) Start(i int) {
	m.Revive(i)
	if m.Left.Grip.Stands() {
		m.Pass(2)
	}
}

// Harms returns the effect of a fault on a client's node.
func Harms(h Health) func(*Model, int) { return func(m *Model, i int) { m.Harm(i, h) } }

// Reset ends the connections of a client.
func (m *Model) Reset(i int) {
	m.Harm(i, Apart)
	m.Reconnect(i)
}

// Restart restarts all servers.
func (m *Model) Restart(int) {
	m.Restarted = true
	m.Doubt(m.Taken())
	m.ForgetRelease()
}

// LoseMinority stops a minority of the servers.
func (m *Model) LoseMinority(int) { m.Minority = true }

// RegainMinority undoes LoseMinority.
func (m *Model) RegainMinority(int) { m.Minority = false }

// Lag keeps the writes from the replica.
func (m *Model) Lag(int) { m.Lagging = true }

// CatchUp undoes Lag.
func (m *Model) CatchUp(int) { m.Lagging = false }
