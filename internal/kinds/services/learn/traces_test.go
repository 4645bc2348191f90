package learn

import (
	"fmt"
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

func TestAKeyThatAReleaseWritesIsNoLock(t *testing.T) {
	const script, plain = fact.Writes | fact.Guarded, fact.Writes
	for does, want := range map[fact.Does]string{script: "[[] [lock] [] []]", plain: "[[] [lock] [latch] []]"} {
		calls := servicelog.Calls{{}, {Facts: servicelog.Facts{Does: does}}, {}}
		held := withoutReceipts([][]string{nil, {"lock"}, {"latch"}, nil}, calls)
		if got := fmt.Sprint(held); got != want {
			t.Errorf("after a call that %v, the locks are %s, want %s", does, got, want)
		}
	}
}
