package program

import (
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// IsService reports whether the program is judged by its requests.
func (c *Config) IsService() bool { return len(c.Requests) > 0 || c.Records() }

// ByData reports whether the program is judged by comparing its data with serial runs.
func (c *Config) ByData() bool { return c.IsService() || c.Kind != servicelog.Service }

// ByWork reports whether the description also allows the test that looks for two copies at work.
func (c *Config) ByWork() bool {
	return !c.IsService() && !c.Contained() && !c.Uses(API) && (c.Once || c.Evidence() != "")
}

// chooseKind sets c.Kind for a job, a worker or a scheduler whose data lockcheck can read.
func (c *Config) chooseKind() {
	switch evidence := c.Evidence(); {
	case c.IsService(), c.Backend == NoServer && c.Data == "" && !c.Uses(API) && !c.Contained():
	case c.Once && evidence == "" && (c.Load == "" || c.Invariant == "" || c.Contained()): // an invariant may rely on a load that is repeated
		c.Kind = servicelog.Job
	case c.Once:
	case c.Load != "" && (evidence == "" || evidence == worklog.ByLog):
		c.Kind = servicelog.Worker
	case evidence == "":
		c.Kind = servicelog.Scheduler
	}
}
