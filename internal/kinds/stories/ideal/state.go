// Package ideal is a correct lock as a pure model: it sends nothing, and no time passes. The plan of package moves
// rehearses each move on it, to see where the move leads. The player keeps one in step with the real lock's answers.
//
// state.go has the states, model.go the steps between them, effects.go what whole moves do, and conditions.go
// says when a move is possible.
package ideal

import (
	"fmt"
	"slices"
	"strings"
)

// Players is the number of clients that make moves. Further clients only probe.
const Players = 3

// Nobody stands for the client of a move that no client makes.
const Nobody = -1

// Grip is how a client stands to the lock.
type Grip uint8

// The grips. Half a lease turns Holds into Aging, and Aging into Expired.
const (
	Idle       Grip = iota
	Done            // it was the last to release
	Holds           // early in its lease
	Aging           // late in its lease
	Expired         // its lease is over, and it has not released
	Superseded      // as Expired, and another client got the lock since
	Waits
)

func (g Grip) String() string {
	return [...]string{"idle", "done", "holds", "aging", "expired", "superseded", "waits"}[g]
}

// Free reports whether the client neither has a grant nor waits for one.
func (g Grip) Free() bool { return g == Idle || g == Done }

// Stands reports whether the client's grant is valid.
func (g Grip) Stands() bool { return g == Holds || g == Aging }

// Lost reports whether the client's grant is over, although the client has not released it.
func (g Grip) Lost() bool { return g == Expired || g == Superseded }

// Past is how a grant or a wait differs from a plain one. Locks run other code for each.
type Past uint8

// The pasts.
const (
	Plain Past = iota
	Waited
	Renewed
	Unnested // an inner grant was released
	Several  // the client holds other locks too
	Long     // the wait has lasted longer than a lease
)

func (p Past) String() string {
	return [...]string{"", "waited", "renewed", "unnested", "several", "long"}[p]
}

// Health is what has happened to a client's node.
type Health uint8

// The healths, from the least harm to the most.
const (
	Up     Health = iota
	Shaken        // its connections were reset, and it has not acted since
	Ahead         // its clock has jumped forward
	Behind        // its clock has jumped back
	Apart         // all servers, or a majority of them, refuse its connections
	Cut           // its traffic is held
	Frozen
	Down
)

func (h Health) String() string {
	return [...]string{"", "shaken", "ahead", "behind", "apart", "cut", "frozen", "down"}[h]
}

// Connected reports whether the node runs and reaches its servers.
func (h Health) Connected() bool { return h < Apart }

// Stalled reports whether the node is alive, but does not reach its servers.
func (h Health) Stalled() bool { return !h.Connected() && h != Down }

// Seat is the state of a client.
type Seat struct {
	Grip   Grip
	Past   Past
	Health Health
	Grants uint8 // not released yet
	Shared bool  // its grant or its wait is a reader's
}

func (a Seat) String() string {
	words := []string{a.Grip.String(), a.Past.String(), a.Health.String()}
	if a.Grants > 1 {
		words = append(words, "nested")
	}
	if a.Shared {
		words = append(words, "shared")
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// State is the abstract state of a story.
type State struct {
	Seats     [Players]Seat
	Left      Seat // the grant of a client that has ended
	Together  bool // the first two clients share a process
	Minority  bool // a minority of the servers is down
	Lagging   bool // the replica gets no writes
	Restarted bool // the servers have restarted, and nobody has asked them since
	Unknown   bool // correct locks may differ in what happens next, so the plan ends the story
}

// Some reports whether any client meets a condition.
func (s State) Some(condition func(Seat) bool) bool {
	return slices.ContainsFunc(s.Seats[:], condition)
}

// Taken reports whether any grant is still valid, even that of a client that has ended.
func (s State) Taken() bool {
	return s.Left.Grip.Stands() || s.Some(func(a Seat) bool { return a.Grip.Stands() })
}

// HasRoommate reports whether a client shares its process with another.
func (s State) HasRoommate(i int) bool { return s.Together && i < 2 }

// RoommateOf returns the other client in the process of a client that has a roommate.
func RoommateOf(i int) int { return 1 - i }

// ShareProcess reports whether two clients are the same, or roommates.
func (s State) ShareProcess(i, j int) bool { return i == j || s.HasRoommate(i) && s.HasRoommate(j) }

// Alike reports whether two clients can change places without changing the situation.
func (s State) Alike(i, j int) bool {
	return s.Seats[i] == s.Seats[j] && s.HasRoommate(i) == s.HasRoommate(j)
}

// Weight says how unusual the state is. The plan covers the states up to some weight.
func (s State) Weight() (n int) {
	count := func(conditions ...bool) {
		for _, c := range conditions {
			if c {
				n++
			}
		}
	}
	for _, a := range s.Seats {
		count(a.Grip == Aging, a.Past != Plain, a.Grants > 1)
		count(a.Health != Up, a.Health != Up && a.Health <= Apart) // these leave all moves possible
	}
	// Each process that ends must be started again, which costs more than a whole story.
	ended := s.Left.Grip != Idle || s.Some(func(a Seat) bool { return a.Health == Down })
	count(ended, s.Left.Grip != Idle, s.Together, s.Minority, s.Minority, s.Restarted, s.Restarted)
	// Readers and writers in one queue are the ordinary use of a read-write lock, so alone they add nothing.
	readers := s.Some(func(a Seat) bool { return a.Shared })
	writers := s.Some(func(a Seat) bool { return !a.Shared && !a.Grip.Free() })
	count(n > 0 && readers && writers)
	for _, a := range s.Seats {
		count(!a.Grip.Free())
	}
	return n
}

// Situation describes the state as a client sees it, which may be Nobody. It does not tell the other clients apart.
func (s State) Situation(who int) string {
	var own string
	var others []string
	for i, a := range s.Seats {
		if a.Grip == Done && who != Nobody && who != i {
			a.Grip = Idle
		}
		text := a.String()
		if s.HasRoommate(i) {
			text += " in one process"
		}
		if i == who {
			own = text + ", beside "
		} else {
			others = append(others, text)
		}
	}
	slices.Sort(others)
	if s.Left.Grip != Idle {
		others = append(others, fmt.Sprintf("ended (%s)", s.Left))
	}
	if s.Minority {
		others = append(others, "minority down")
	}
	if s.Lagging {
		others = append(others, "replica behind")
	}
	if s.Restarted {
		others = append(others, "restarted")
	}
	return own + strings.Join(others, " / ")
}
