package serverstest

import (
	"fmt"
	"testing"
)

// named is a test with a name of our choice, which notes whether it was skipped.
type named struct {
	testing.TB
	name    string
	skipped bool
}

func (n *named) Name() string { return n.name }

func (n *named) Skip(...any) {
	n.skipped = true
	panic(n) // Skip must not return
}

func runs(t *testing.T, name string) (ran bool) {
	n := &named{TB: t, name: name}
	defer func() {
		if n.skipped {
			_ = recover()
		}
	}()
	Gate(n)
	return true
}

func TestEachTestOfTheGateRunsInOnePartWithItsSubtests(t *testing.T) {
	const parts, tests = 3, 60
	times := map[string]int{}
	for part := 1; part <= parts; part++ {
		t.Setenv(GateVariable, fmt.Sprint(part, "/", parts))
		chosenTests.Clear()
		size := 0
		for i := range tests {
			name := fmt.Sprint("TestLocks/lock-", i)
			if runs(t, name) && runs(t, name+"/seed/1") {
				times[name]++
				size++
			}
		}
		if size < tests/parts/2 {
			t.Errorf("part %d has only %d of %d tests", part, size, tests)
		}
	}
	for i := range tests {
		if name := fmt.Sprint("TestLocks/lock-", i); times[name] != 1 {
			t.Errorf("%s runs %d times", name, times[name])
		}
	}
}

func TestNoTestOfTheGateRunsOutsideIt(t *testing.T) {
	t.Setenv(GateVariable, "")
	if runs(t, "TestLocks") {
		t.Error("it runs")
	}
}
