package services

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

// Later items are silent for much longer than the first. If a serial run ended in that silence, the next would get its calls.
func TestASlowItemCountsForItsOwnRun(t *testing.T) {
	serverstest.Long(t)
	needServers(t)
	t.Parallel()
	for _, name := range []string{"release QUEUE=blocking", "release QUEUE=table", "use TIMER=sweep"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spec := specOf(t, "queues", func(c *program.Config) {
				chooseWork(c, name+" DELAYS=1")
				c.Linger = time.Second
			})
			if got := playLive(t, replicas.Setting{}, []run.Spec{spec}, strategyOf(servicelog.Service).control)[0]; got.Status != reports.Pass {
				t.Error(reportOf(t, got))
			}
		})
	}
}
