package network

import (
	"cmp"
	"maps"
	"slices"
)

// Sorted returns the flows, sorted by From and then by To.
//
// Deprecated: Sort the keys of the map with [slices.SortedFunc].
func (f Flows) Sorted() []Flow {
	return slices.SortedFunc(maps.Keys(f), func(a, b Flow) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
}
