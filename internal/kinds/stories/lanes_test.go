package stories

import (
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestFewOpenFilesAllowFewLanes(t *testing.T) {
	limit := func(files syscall.Rlimit) {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
			t.Fatal(err)
		}
	}
	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &usual); err != nil {
		t.Fatal(err)
	}
	defer limit(usual)
	for _, tt := range []struct {
		files        uint64
		chosen, want int
	}{{1024, 0, 4}, {100, 0, 1}, {1024, 12, 12}} {
		limit(syscall.Rlimit{Cur: tt.files, Max: usual.Max})
		if got := newLayout(moves.Lock{}, run.Spec{}, false, footprint{}, tt.chosen).most; got != tt.want {
			t.Errorf("ulimit -n %d, --parallel %d: got %d lanes, want %d", tt.files, tt.chosen, got, tt.want)
		}
	}
}

func storyOf(lease time.Duration, nodes int, names ...string) explore.Case {
	sc := &scenarios.Scenario{}
	for _, name := range names {
		sc.Moves = append(sc.Moves, scenarios.Move{Name: name})
	}
	return explore.Case{Scenario: sc, Spec: run.Spec{TTL: lease, Nodes: nodes}}
}

// onCluster has room for 20 guests, or for 5 lanes with a whole cluster.
var onCluster = layout{
	lock: moves.Lock{Servers: []string{"s1", "s2", "s3"}, Quorum: true}, footprint: footprint{clients: 10, servers: 30},
	usual: kind{time.Second, 1, true, false}, most: 20, ceiling: 30, budget: 200,
}

func TestOnlyStoriesThatSpareTheServersShareThem(t *testing.T) {
	for _, c := range []struct {
		explore.Case
		guest bool
		size  int64
	}{
		{storyOf(time.Second, 1, "try", "cut", "die", "start-cut-off", "clock-ahead"), true, 10},
		{storyOf(2*time.Second, 1, "try"), false, 20},
		{storyOf(time.Second, 1, "try", "restart"), false, 20},
		{storyOf(time.Second, 1, "die", "start-first"), false, 20},
		{storyOf(time.Second, 1, "take-hundreds"), false, 20},
		{storyOf(time.Second, 0, "split"), false, 40},
		{storyOf(time.Second, 0, "lose-minority"), false, 40},
	} {
		if k := onCluster.kindOf(c.Case); k.guest != c.guest || onCluster.size(k) != c.size {
			t.Errorf("%s: got %+v of size %d", describe(c.Scenario), k, onCluster.size(k))
		}
	}
}

func TestUnusualLanesGetHalfOfTheMemory(t *testing.T) {
	split, plain := storyOf(time.Second, 0, "split"), storyOf(time.Second, 1, "try")
	for n, want := range []bool{false, false, true} {
		inProgress := append(slices.Repeat([]explore.Case{split}, n), plain, plain, plain)
		if onCluster.hasItsShare(plain, inProgress) || onCluster.hasItsShare(split, inProgress) != want {
			t.Errorf("beside %d stories on a cluster, another one must yield: %t", n, want)
		}
	}
}

func openLanes(stories float64, open ...*lane) *lanes {
	l := &lanes{layout: onCluster, idle: open, openOf: map[kind]int{}, opening: make(chan struct{}, 2), pace: &pace{lease: time.Second, stories: stories}}
	for _, one := range open {
		l.count(one.kind, 1)
	}
	return l
}

// A lane closes slowly. Other stories end meanwhile, and must not count it as open.
func TestOnlyTheSurplusOfLanesIsClosed(t *testing.T) {
	l, closed := openLanes(10), 0
	l.usual.guest, l.budget = false, 1000
	l.count(l.usual, 20)
	for range 20 {
		closed += len(l.keep(&lane{kind: l.usual}, true))
	}
	if want := 10 + spareLanes; len(l.idle) != want || l.open != want || closed != 20-want {
		t.Errorf("%d lanes are idle, %d open and %d closed, want %d open", len(l.idle), l.open, closed, want)
	}
}

func TestANewLaneReplacesAsManyIdleOnesAsItsMemoryNeeds(t *testing.T) {
	for idle, want := range map[int]int{16: 0, 17: 1, 20: 4} {
		l := openLanes(20, slices.Repeat([]*lane{{kind: onCluster.usual}}, idle)...)
		if got := len(l.reserve(kind{lease: time.Second})); got != want || l.memory > l.budget {
			t.Errorf("beside %d idle lanes: %d were replaced, want %d; the memory is %d", idle, got, want, l.memory)
		}
	}
}

func TestALaneThatWasSlowToOpenKeepsItsRoomForAWhile(t *testing.T) {
	for idleFor, want := range map[time.Duration]int{time.Second: 4, time.Hour: 5} {
		cluster := lane{kind: kind{lease: time.Second}, took: time.Minute, idleSince: time.Now().Add(-idleFor)}
		l := openLanes(20, &cluster, &cluster, &cluster, &cluster)
		l.count(l.usual, 4)
		if got := min(l.room(), 5); got != want && runtime.GOMAXPROCS(0) > 1 {
			t.Errorf("idle for %v: there is room for %d stories, want %d", idleFor, got, want)
		}
	}
}
