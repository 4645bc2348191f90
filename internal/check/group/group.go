// Package group sorts the positions of a slice into numbered groups. A position and a group take
// four bytes each, so a history may have millions of small groups.
package group

// None is the number of no group.
const None = -1

// Groups has the positions that belong to each group.
type Groups struct {
	starts    []int32 // group g is positions[starts[g]:starts[g+1]]
	positions []int32
}

// By sorts the positions from 0 to n-1 into groups. of returns the group of a position: a number
// below groups, or None. By calls it twice for each position.
func By(n, groups int, of func(position int) int32) Groups {
	starts := make([]int32, groups+1)
	for i := range n {
		if g := of(i); g != None {
			starts[g]++
		}
	}
	for g := range groups {
		starts[g+1] += starts[g]
	}
	// Each group fills from its end, which leaves its entry in starts at its beginning.
	positions := make([]int32, starts[groups])
	for i := n - 1; i >= 0; i-- {
		if g := of(i); g != None {
			starts[g]--
			positions[starts[g]] = int32(i)
		}
	}
	return Groups{starts, positions}
}

// Of returns the positions in a group, ascending. The caller must not change them.
func (gs Groups) Of(group int32) []int32 { return gs.positions[gs.starts[group]:gs.starts[group+1]] }

// Len returns the number of positions in all groups together.
func (gs Groups) Len() int { return len(gs.positions) }
