package proxy

import (
	"errors"
	"os"
	"testing"
)

// This is how owners are found on macOS.
func TestOwnersAreFoundWithLsof(t *testing.T) {
	if _, err := findLsof(); err != nil {
		t.Skip(err)
	}
	defer func(before func() bool) { kernelTellsOwners = before }(kernelTellsOwners)
	kernelTellsOwners = func() bool { return false }

	c := acceptOwn(t)
	const ended = 1<<22 - 1 // as a server that was killed
	nodes := map[string][]int{"here": {ended, os.Getpid()}, "parent": {os.Getppid()}}
	owners := Owners{func() map[string][]int { return nodes }}
	if got, err := owners.Identify(c); got != "here" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	delete(nodes, "here")
	if got, err := owners.Identify(c); !errors.Is(err, ErrNoOwner) {
		t.Errorf("got %q, %v, want no owner", got, err)
	}
}
