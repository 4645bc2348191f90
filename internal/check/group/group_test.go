package group

import (
	"slices"
	"testing"
)

func TestBy(t *testing.T) {
	of := []int32{3, None, 1, 3, 1, None, 3}
	groups := By(len(of), 5, func(i int) int32 { return of[i] })
	if groups.Len() != 5 {
		t.Errorf("the groups have %d positions, want 5", groups.Len())
	}
	for g, want := range [][]int32{nil, {2, 4}, nil, {0, 3, 6}, nil} {
		if got := groups.Of(int32(g)); !slices.Equal(got, want) {
			t.Errorf("group %d has %v, want %v", g, got, want)
		}
	}
}
