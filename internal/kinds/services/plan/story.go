package plan

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Story is a planned story.
type Story struct {
	Theme   string
	Pair    [2]int // the indexes of the two requests
	Step    int    // the index of the call at which the first request is held back
	Summary string
	Moves   []scenarios.Move
	Extra   bool // the story is beyond the usual plan, and is played only with --budget
	// Implied means that the story is extra because it repeats a serial run or another story. So leaving it out leaves nothing untested.
	Implied bool

	// Only the halfway stories of a reduced plan have these.
	firstHold  *firstHold
	secondStep int // the index of B's hold in firstHold.second
}

func (s Story) asImplied() Story {
	s.Extra = true
	s.Implied = true
	return s
}

// IsRace reports whether the story only chooses the order of calls, and has no fault.
func (s Story) IsRace() bool { return isRace(s.Theme) }

// OutlastsLease reports whether the story stops A until its leases have ended.
func (s Story) OutlastsLease() bool {
	return s.Theme == move.Cut || s.Theme == move.Freeze || s.Theme == LateHalfway
}

// HoldIndex returns the index of the first move that is aimed at a message, or -1.
func (s Story) HoldIndex() int {
	return slices.IndexFunc(s.Moves, func(m scenarios.Move) bool { return m.At != scenarios.At{} })
}

// Key returns a map key that is equal for stories with the same moves.
func (s Story) Key() string { return fmt.Sprintf("%#v", s.Moves) }

func (s Story) hasMovesOf(other Story) bool { return slices.Equal(s.Moves, other.Moves) }

// hasRequestsOf reports whether two stories have the same requests, in either order.
func (s Story) hasRequestsOf(other Story) bool {
	return s.Pair == other.Pair || s.Pair == swap(other.Pair)
}

func swap(pair [2]int) [2]int { return [2]int{pair[1], pair[0]} }

func (s Story) hasEqualRequests() bool { return s.Pair[0] == s.Pair[1] }

func (s Story) lastMove() scenarios.Move { return s.Moves[len(s.Moves)-1] }

// CanBeRepaired reports whether the story can be played with a repair in place. The end of a repair's transaction is
// known only if each copy has one request at a time, and a server that fails would keep the repair's index.
func (s Story) CanBeRepaired() bool {
	hitsServers := func(m scenarios.Move) bool { return m.Name == move.Restart || m.Name == move.Failover }
	return s.Theme != OneCopy && s.Theme != Burst && !slices.ContainsFunc(s.Moves, hitsServers)
}
