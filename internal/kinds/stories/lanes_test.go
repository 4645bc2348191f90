package stories

import (
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/run"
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
		if got := newLanes(nil, run.Options{}, tt.chosen, timing{}, nil).most; got != tt.want {
			t.Errorf("ulimit -n %d, --parallel %d: got %d lanes, want %d", tt.files, tt.chosen, got, tt.want)
		}
	}
}

// A lane closes slowly. Other stories end meanwhile, and must not count it as open.
func TestOnlyTheSurplusOfLanesIsClosed(t *testing.T) {
	l := &lanes{open: 20, most: 20, ceiling: 20, pace: &pace{lease: time.Second, stories: 10}}
	for range 20 {
		l.keep(&lane{}, true)
	}
	if want := 10 + spareLanes; len(l.idle) != want || l.open != want {
		t.Errorf("%d lanes are idle and %d open, want %d", len(l.idle), l.open, want)
	}
}

func TestSpareLanesNeverExceedTheLimitOfTheMachine(t *testing.T) {
	l := &lanes{open: 18, most: 18, ceiling: 18, idle: []*lane{{}}, pace: &pace{lease: time.Second, stories: 18}}
	if _, spare := l.reserve(kind{lease: time.Minute}); spare == nil || l.open != 18 {
		t.Errorf("got replaced=%t open=%d, want the idle lane replaced", spare != nil, l.open)
	}
}

func TestANewLaneReplacesAnIdleOneOnlyAtTheLimit(t *testing.T) {
	l := &lanes{open: spareLanes, most: 1, ceiling: 20, idle: []*lane{{}, {}}, pace: &pace{lease: time.Second, stories: 1}}
	for _, replaces := range []bool{false, true} {
		if _, spare := l.reserve(kind{lease: time.Minute}); (spare != nil) != replaces || l.open != 1+spareLanes {
			t.Errorf("got replaced=%t open=%d, want replaced=%t open=%d", spare != nil, l.open, replaces, 1+spareLanes)
		}
	}
}
