// Package moves generates and plays stories: it lists what clients and faults can do, knows the
// situations in which they can do it, and plans stories that cover each pair of the two.
//
// Each move is written once. The plan rehearses it on an ideal lock to see where it leads, and
// [Play] makes it on a stage.
package moves

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// Lock is what decides which moves exist: what the lock declares, and what can be done to it here.
type Lock struct {
	Can      []string `json:"can"` // capabilities
	Assumed  []string `json:"-"`   // those of them that the client does not declare
	Permits  int      `json:"permits,omitempty"`
	Servers  []string `json:"servers,omitempty"`
	Quorum   bool     `json:"quorum,omitempty"`   // the servers are three or more of one kind
	Borrowed bool     `json:"borrowed,omitempty"` // the servers are the user's, and all stories share them
	Virtual  bool     `json:"virtual,omitempty"`  // the clients are goroutines
	// OneService means that a client may ask any of the servers, and gets the same answer.
	OneService bool     `json:"-"`
	Faults     []string `json:"faults,omitempty"` // see fault.id

	Replication stage.Replication `json:"replication,omitzero"`

	ProductionTTL time.Duration `json:"production_ttl_ns,omitempty"` // as the adapter states it, or 0
}

func (l *Lock) can(capability string) bool { return slices.Contains(l.Can, capability) }

// HasReplicas reports whether the servers can fail over.
func (l *Lock) HasReplicas() bool { return len(l.Replication.Members) > 0 }

// survivesRestart reports whether grants must outlast a restart of all servers. On a pair that keeps nothing on disk,
// a durable lock promises only to outlast a failover.
func (l *Lock) survivesRestart() bool { return l.can(client.CanSurvive) && !l.Replication.Volatile }

// players is the number of clients that make moves. Further clients only probe.
const players = 3

// grip is how a client stands to the lock.
type grip uint8

const (
	idle       grip = iota
	done            // it was the last to release
	holds           // early in its lease
	aging           // late in its lease
	expired         // its lease is over, and it has not released
	superseded      // as expired, and another client got the lock since
	waits
)

func (g grip) String() string {
	return [...]string{"idle", "done", "holds", "aging", "expired", "superseded", "waits"}[g]
}

func (g grip) free() bool   { return g == idle || g == done }
func (g grip) stands() bool { return g == holds || g == aging }
func (g grip) lost() bool   { return g == expired || g == superseded }

// past is how a grant or a wait differs from a plain one. Locks run other code for each.
type past uint8

const (
	plain past = iota
	waited
	renewed
	unnested // an inner grant was released
	several  // the client holds other locks too
	long     // the wait has lasted longer than a lease
)

func (p past) String() string {
	return [...]string{"", "waited", "renewed", "unnested", "several", "long"}[p]
}

// health is what has happened to a client's node.
type health uint8

const (
	up     health = iota
	shaken        // its connections were reset, and it has not acted since
	ahead         // its clock has jumped forward
	behind        // its clock has jumped back
	apart         // all servers, or a majority of them, refuse its connections
	cut           // its traffic is held
	frozen
	down
)

func (h health) String() string {
	return [...]string{"", "shaken", "ahead", "behind", "apart", "cut", "frozen", "down"}[h]
}

// connected reports whether the node runs and reaches its servers.
func (h health) connected() bool { return h < apart }

// seat is the state of a client.
type seat struct {
	grip   grip
	past   past
	health health
	grants uint8 // not released yet
	shared bool  // its grant or its wait is a reader's
}

func (a seat) String() string {
	words := []string{a.grip.String(), a.past.String(), a.health.String()}
	if a.grants > 1 {
		words = append(words, "nested")
	}
	if a.shared {
		words = append(words, "shared")
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// state is the abstract state of a story.
type state struct {
	seats     [players]seat
	left      seat // the grant of a client that has ended
	together  bool // the first two clients share a process
	minority  bool // a minority of the servers is down
	lagging   bool // the replica gets no writes
	restarted bool // the servers have restarted, and nobody has asked them since
	unknown   bool // correct locks may differ in what happens next, so the plan ends the story
}

func (s state) shareProcess(i, j int) bool { return i == j || s.together && i < 2 && j < 2 }

// weight says how unusual the state is. The plan covers the states up to some weight.
func (s state) weight() (n int) {
	count := func(conditions ...bool) {
		for _, c := range conditions {
			if c {
				n++
			}
		}
	}
	readers, writers := false, false
	for _, a := range s.seats {
		count(!a.grip.free(), a.grip == aging, a.past != plain, a.grants > 1)
		count(a.health != up, a.health != up && a.health <= apart) // these leave all moves possible
		readers, writers = readers || a.shared, writers || !a.shared && !a.grip.free()
	}
	count(readers && writers)
	// Each process that ends must be started again, which costs more than a whole story.
	ended := s.left.grip != idle || slices.ContainsFunc(s.seats[:], func(a seat) bool { return a.health == down })
	count(ended, s.left.grip != idle, s.together, s.minority, s.minority, s.restarted, s.restarted)
	return n
}

// situation describes the state as a client sees it; -1 stands for nobody. It does not tell the
// other clients apart.
func (s state) situation(who int) string {
	own, others := "", []string{}
	for i, a := range s.seats {
		if a.grip == done && who >= 0 && who != i {
			a.grip = idle
		}
		text := a.String()
		if s.together && i < 2 {
			text += " in one process"
		}
		if i == who {
			own = text + ", beside "
		} else {
			others = append(others, text)
		}
	}
	slices.Sort(others)
	if s.left.grip != idle {
		others = append(others, fmt.Sprintf("ended (%s)", s.left))
	}
	if s.minority {
		others = append(others, "minority down")
	}
	if s.lagging {
		others = append(others, "replica behind")
	}
	if s.restarted {
		others = append(others, "restarted")
	}
	return own + strings.Join(others, " / ")
}

// ideal is a correct lock in some state.
type ideal struct {
	*Lock
	state
	byHand bool // the story comes from a file, and not from a plan
}

// some reports whether any client meets a condition.
func (m *ideal) some(condition func(seat) bool) bool {
	return slices.ContainsFunc(m.seats[:], condition)
}

// admits reports whether the lock would be granted now.
func (m *ideal) admits(shared bool) bool {
	holders := 0
	for _, a := range append(m.seats[:], m.left) {
		if a.grip.stands() && !(shared && a.shared) {
			holders++
		}
	}
	return holders < max(1, m.Permits)
}

// taken reports whether any grant is still valid, even that of a client that has ended.
func (m *ideal) taken() bool {
	return m.left.grip.stands() || m.some(func(a seat) bool { return a.grip.stands() })
}

// lapses reports whether time alone ends a client's grant.
func (m *ideal) lapses(a seat) bool {
	return a.grip.stands() && m.can(client.CanLease) && !(m.can(client.CanKeep) && a.health.connected())
}

// supersede notes that somebody got the lock: expired grants are gone from the servers, and so are
// grants that should have kept that client out.
func (m *ideal) supersede(by int, shared bool) {
	despite := !m.admits(shared)
	for i := range m.seats {
		if a := &m.seats[i]; i != by && (a.grip == expired || a.grip.stands() && despite) {
			a.grip, a.past = superseded, plain
		}
	}
	if despite || !m.left.grip.stands() {
		m.left = seat{}
	}
}

// grant gives a client the lock.
func (m *ideal) grant(i int, shared bool, how past) {
	a := &m.seats[i]
	if !a.grip.stands() {
		m.supersede(i, shared)
		a.past = how
	}
	if !m.can(client.CanReentrant) {
		a.grants = 0
	}
	a.grip, a.shared, a.grants = holds, shared, a.grants+1
}

// release takes one grant from a client.
func (m *ideal) release(i int) {
	a := &m.seats[i]
	if a.grants > 1 {
		a.grants, a.past = a.grants-1, unnested
		return
	}
	m.forgetRelease()
	*a = seat{grip: done, health: a.health}
}

func (m *ideal) forgetRelease() {
	for i := range m.seats {
		if m.seats[i].grip == done {
			m.seats[i].grip = idle
		}
	}
}

// pass lets halves of a lease pass, each a little more than that.
func (m *ideal) pass(halves int) {
	for range halves {
		for i, a := range m.seats {
			if m.lapses(a) {
				m.seats[i].grip++
			}
		}
		if m.left.grip.stands() {
			m.left.grip++
		}
	}
	if halves < 2 {
		return
	}
	m.forgetRelease()
	for i, a := range m.seats {
		if isWaiting(a) {
			m.seats[i].past = long
		}
	}
}

// end removes a client's process. It reports whether that leaves a grant, which stays until its lease is over.
func (m *ideal) end(i int) (left bool) {
	a := m.seats[i]
	left = a.grants > 0 && a.grip != superseded && m.can(client.CanLease)
	if left {
		m.left = seat{grip: a.grip, shared: a.shared}
	}
	m.seats[i] = seat{health: down}
	return left
}
