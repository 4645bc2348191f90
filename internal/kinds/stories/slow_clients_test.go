package stories

import (
	"context"
	"errors"
	"math"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
)

func TestSlowClientsGetFewerLanes(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	usual := newLayout(moves.Lock{}, run.Spec{}, false, footprint{}, 0).most
	for _, tt := range []struct {
		start        time.Duration
		chosen, want int
	}{{time.Second, 0, usual}, {10 * time.Second, 0, 4}, {time.Minute, 0, 2}, {time.Minute, 12, 12}} {
		if got := newLayout(moves.Lock{}, run.Spec{}, false, footprint{start: tt.start}, tt.chosen).most; got != tt.want {
			t.Errorf("%v for a start, --parallel %d: got %d lanes, want %d", tt.start, tt.chosen, got, tt.want)
		}
	}
}

func TestNoLaneOpensAfterTheEnd(t *testing.T) {
	l := newLanes(t.Context(), nil, run.Options{}, onCluster, nil)
	l.cancel(nil)
	if _, err := l.take(l.usual); !errors.Is(err, context.Canceled) || l.open != 0 {
		t.Errorf("got %v, with %d open lanes", err, l.open)
	}
}

// costlyLanes returns lanes of which the fewest are in use, on saturated processors.
func costlyLanes(t *testing.T) *lanes {
	l := newLanes(t.Context(), nil, run.Options{}, onCluster, nil)
	l.start = costlyLane
	l.ceiling = math.MaxInt
	l.budget = math.MaxInt32
	l.processors = processors{looked: time.Now().Add(time.Hour), saturated: true}
	l.count(l.usual, l.fewest(l.usual))
	return l
}

func TestOnSaturatedProcessorsAStoryWaitsForAWarmLane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := costlyLanes(t)
		warm := &lane{kind: l.usual}
		time.AfterFunc(time.Minute, func() { l.putBack(warm, true) })
		if got, _ := l.awaitLane(l.usual); got != warm {
			t.Error("a new lane was reserved")
		}

		time.AfterFunc(time.Minute, func() { l.keep(warm, false) })
		if got, _ := l.awaitLane(l.usual); got != nil || l.starting != 1 {
			t.Error("no lane replaces a spoilt one")
		}
	})
}

func TestAnUnusualStoryYieldsOnlyIfItWouldWaitForItsLane(t *testing.T) {
	l := costlyLanes(t)
	story := storyOf(2*time.Second, 1, "try")
	if l.yields(story, nil) {
		t.Error("the first story of its kind yields")
	}
	l.count(l.kindOf(story), 1)
	if l.yields(story, nil) || !l.yields(story, []explore.Case{story}) {
		t.Error("one lane must serve exactly one story")
	}
	l.processors.saturated = false
	if l.yields(story, []explore.Case{story}) {
		t.Error("a story yields although processors are idle")
	}
}

func TestSaturationIsMeasuredBetweenTwoReadings(t *testing.T) {
	for idle, want := range map[time.Duration]bool{100 * time.Millisecond: true, time.Second: false} {
		var p processors
		now := time.Now()
		p.note(now, time.Hour)
		p.note(now.Add(time.Second), time.Hour+idle)
		if p.saturated != want {
			t.Errorf("idle for %v in a second: saturated is %t", idle, p.saturated)
		}
	}
}
