package search

import (
	"testing"
	"time"
)

// Closing takes time, so many stories can end before the first of their lanes is gone.
func TestOnlyTheSurplusOfLanesIsClosed(t *testing.T) {
	l := &lanes{open: 20, most: 20, pace: &pace{lease: time.Second, stories: 10}}
	for range 20 {
		l.keep(&lane{}, true)
	}
	if want := 10 + spareLanes; len(l.idle) != want || l.open != want {
		t.Errorf("%d lanes are idle and %d open, want %d", len(l.idle), l.open, want)
	}
}

func TestANewLaneReplacesAnIdleOneOnlyAtTheLimit(t *testing.T) {
	l := &lanes{open: spareLanes, most: 1, idle: []*lane{{}, {}}, pace: &pace{lease: time.Second, stories: 1}}
	for _, replaces := range []bool{false, true} {
		if _, spare := l.reserve(kind{lease: time.Minute}); (spare != nil) != replaces || l.open != 1+spareLanes {
			t.Errorf("replaced %v with %d open, want %t with %d", spare, l.open, replaces, 1+spareLanes)
		}
	}
}
