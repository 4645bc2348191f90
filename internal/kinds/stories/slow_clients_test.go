package stories

import (
	"context"
	"errors"
	"runtime"
	"testing"
	"time"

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
	if _, err := l.add(l.usual); !errors.Is(err, context.Canceled) || l.open != 0 {
		t.Errorf("got %v, with %d open lanes", err, l.open)
	}
}
