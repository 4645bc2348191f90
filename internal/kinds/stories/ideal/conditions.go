package ideal

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/client"
)

// Condition reports whether a client can make a move. For a move of Nobody, it gets the zero Seat.
type Condition func(m *Model, a Seat) bool

// IsFit reports whether a client is early in its lease, and no fault has hit it.
func IsFit(a Seat) bool { return a.Grip == Holds && a.Health == Up }

// IsWaiting reports whether a client waits for the lock.
func IsWaiting(a Seat) bool { return a.Grip == Waits }

// HasGrant reports whether a client has a grant that it has not released, valid or not.
func HasGrant(a Seat) bool { return a.Grants > 0 }

// HasSeveral reports whether a client holds other locks too.
func HasSeveral(a Seat) bool { return a.Past == Several }

// HasReleased reports whether a client was the last to release the lock.
func HasReleased(a Seat) bool { return a.Grip == Done }

// IsHarmed reports whether a fault has hit a client.
func IsHarmed(a Seat) bool { return a.Health != Up }

// Always is met in each state.
func Always(*Model, Seat) bool { return true }

// HasEnded is met by a client without a process.
func HasEnded(_ *Model, a Seat) bool { return a.Health == Down }

// Lives is met by a client with a process.
func Lives(_ *Model, a Seat) bool { return a.Health != Down }

// Unharmed is met by a client on which no fault is in effect.
func Unharmed(_ *Model, a Seat) bool { return a.Health == Up || a.Health == Shaken }

// Asks is met by a client that can ask for the lock.
func Asks(_ *Model, a Seat) bool { return a.Grip.Free() && a.Health.Connected() }

// Admitted is met by a client that would get the lock.
func Admitted(m *Model, a Seat) bool { return Asks(m, a) && m.Admits(false) }

// KeptOut is met by a client that would be refused the lock.
func KeptOut(m *Model, a Seat) bool { return Asks(m, a) && !m.Admits(false) }

// Believes is met by a client that runs, and has a grant.
func Believes(_ *Model, a Seat) bool { return HasGrant(a) && a.Health <= Apart }

// Engaged is met by an undisturbed holder or waiter.
func Engaged(_ *Model, a Seat) bool { return a.Health == Up && (a.Grip.Stands() || a.Grip == Waits) }

// WorthHarming is met by an undisturbed client. One that has just released is as good as an idle one.
func WorthHarming(_ *Model, a Seat) bool { return a.Health == Up && a.Grip != Done }

// CanKeep is met by a holder that can keep the lock beyond its lease.
func CanKeep(m *Model, a Seat) bool {
	mayLast := !m.Lapses(a) || m.Can(client.CanRenew)
	return a.Grip == Holds && a.Health.Connected() && mayLast
}

// HoldsAlone is met by a client with a plain grant, if no other client has to do with the lock.
func HoldsAlone(m *Model, a Seat) bool {
	oneGrant := a.Grants == 1 && a.Past != Several
	return IsFit(a) && oneGrant && m.Quiet(Players-1)
}

// FacesHolder is met by a free client that one undisturbed holder keeps out, if the third client is free too.
func FacesHolder(m *Model, a Seat) bool {
	return KeptOut(m, a) && m.Some(func(holder Seat) bool { return HoldsAlone(m, holder) })
}

// WaitsInSession is FacesHolder for a library that can wait, and watches its session.
func WaitsInSession(m *Model, a Seat) bool {
	watchesSession := m.Can(client.CanKeep) && m.Can(client.CanNotify)
	return watchesSession && m.Can(client.CanWait) && FacesHolder(m, a)
}

// WouldWaitFirst is met by a client that would be the only waiter, in an ordinary situation.
func WouldWaitFirst(m *Model, a Seat) bool {
	return KeptOut(m, a) && m.Ordinary() && !m.Some(IsWaiting)
}

// HasSuffered is met by a living client that a fault may have hit. After a fault at a message, the state is unknown.
func HasSuffered(m *Model, a Seat) bool {
	lostTouch := a.Health == Shaken || !a.Health.Connected()
	disturbed := lostTouch || m.Restarted || m.Unknown
	return a.Health != Down && disturbed
}

// TimeMatters is met if the passing of a lease changes something that half a lease would not.
func TimeMatters(m *Model, _ Seat) bool {
	return m.Left.Grip.Stands() || m.Some(func(a Seat) bool {
		leaseEnds := a.Grip == Holds && m.Lapses(a)
		sessionEnds := IsWaiting(a) && !a.Health.Connected()
		mayRenewOn := HasReleased(a) && m.Can(client.CanKeep)
		return leaseEnds || sessionEnds || mayRenewOn
	})
}

// IsBasic is met in the situations in which the plan has a failover. A failover takes seconds, so these are few: the
// lock is free, the first client holds it, or another waits for it too. With a lagging replica, only sequels lead on.
func IsBasic(m *Model, _ Seat) bool {
	freeOrWithFirst := !m.Taken() || m.Seats[0].Grip == Holds
	return m.Lagging || m.Ordinary() && freeOrWithFirst
}

// AllServersRun is met unless a minority of the servers is down.
func AllServersRun(m *Model, _ Seat) bool { return !m.Minority }

// Undivided is met if all servers run, and they refuse no client.
func Undivided(m *Model, _ Seat) bool {
	return !m.Minority && !m.Some(func(a Seat) bool { return a.Health == Apart })
}

// Ordinary reports whether no fault has hit, all grants are fresh and plain, and at most one client waits.
func (m *Model) Ordinary() bool {
	waiters := 0
	for _, a := range m.Seats {
		if a == (Seat{Grip: Waits}) {
			waiters++
		} else if a != (Seat{}) && a != (Seat{Grip: Holds, Grants: 1}) {
			return false
		}
	}
	return waiters <= 1 && m.State == State{Seats: m.Seats}
}

// Quiet reports whether n clients can ask for the lock, no grant is left, and all servers run.
func (m *Model) Quiet(n int) bool { return len(m.Askers()) == n && m.Left.Grip == Idle && !m.Minority }

// Askers returns the clients that can ask for the lock.
func (m *Model) Askers() []int { return m.all(func(a Seat) bool { return Asks(m, a) }) }

// RivalsOf returns the clients besides i that can ask for the lock.
func (m *Model) RivalsOf(i int) []int {
	return slices.DeleteFunc(m.Askers(), func(other int) bool { return other == i })
}

// FitHolders returns the clients that meet IsFit.
func (m *Model) FitHolders() []int { return m.all(IsFit) }

func (m *Model) all(condition func(Seat) bool) (clients []int) {
	for i, a := range m.Seats {
		if condition(a) {
			clients = append(clients, i)
		}
	}
	return clients
}
