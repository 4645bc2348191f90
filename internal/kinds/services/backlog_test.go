package services

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

// Later items are silent for much longer than the first. If a serial run ended in that silence, the next would get its calls.
func TestASlowItemCountsForItsOwnRun(t *testing.T) {
	serverstest.Gate(t)
	needServers(t)
	t.Parallel()
	for _, name := range []string{"release QUEUE=blocking", "release QUEUE=table", "use TIMER=sweep"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spec := specOf(t, "queues", func(c *program.Config) {
				chooseWork(c, name+" DELAYS=1")
				c.Linger = time.Second
			})
			if got := playLive(t, execute.Setting{}, []run.Spec{spec}, plan.Control(spec.Program))[0]; got.Status != reports.Pass {
				t.Error(reportOf(t, got))
			}
		})
	}
}

// The only tick during the serial runs falls into a request. Unless the timer is found, the column that it resets seems random.
func TestATimerIsFoundAfterItRanDuringARequest(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	isSweeper := func(x instance) bool { return x.String() == "queues/use TIMER=sweep SLEEPS=3.5" }
	eachSubject(t, isSweeper, func(t *testing.T, x instance) {
		recorded, _ := x.rerun(t)
		want := recorded.Findings[0]
		x.subject.name = "use TIMER=sweep" // quick ticks keep the test short
		spec := x.spec(t, true)
		spec.Program.Env = append(spec.Program.Env, "HIDES="+filepath.Join(t.TempDir(), "ticked"))
		got := playLive(t, execute.Setting{}, []run.Spec{spec}, want.Data.(task).story)[0]
		if verdictOf(got) != verdictOf(want.Run) {
			t.Errorf("want %s: %s", verdictOf(want.Run), reportOf(t, got))
		}
	})
}

// The very first try ends before any tick. If its data counted as a serial run, the copies would seem to remember requests.
func TestATryWithoutItsTimerIsNoSerialRun(t *testing.T) {
	serverstest.Gate(t)
	needServers(t)
	t.Parallel()
	spec := specOf(t, "queues", func(c *program.Config) {
		chooseWork(c, "use TIMER=sweep")
		c.Env = append(c.Env, "WAKES="+filepath.Join(t.TempDir(), "asked"))
		c.Linger = time.Second
	})
	events := &recording{}
	got := playLive(t, execute.Setting{Observe: events.add}, []run.Spec{spec}, plan.Control(spec.Program))[0]
	if got.Status != reports.Pass {
		t.Error(reportOf(t, got))
	}
	if i := slices.IndexFunc(events.lines, func(l line) bool { return l.Type == "Remembers" }); i >= 0 {
		t.Errorf("the serial runs have disagreed: %s", events.lines[i].Value)
	}
}
