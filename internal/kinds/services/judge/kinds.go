package judge

import (
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/kind"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// kindRules is how judging differs between the kinds of programs.
type kindRules struct {
	// mayBeTiming reports whether the program's own timers may explain a violation.
	mayBeTiming func(*servicelog.Log) bool

	givenRequests bool // the user chooses the requests, and can add more
	recorded      bool // the requests come from the application's tests
	findsWork     bool // the copies fetch their work themselves
	takesOver     bool // the report says how soon a copy takes over after a fault
	skipsLeases   bool // stories end leases early where they can, and then measure no takeover
	ticks         bool // the program works by the clock
}

var kinds = map[kind.Kind]kindRules{
	kind.Service:     {mayBeTiming: mayBeTimer, givenRequests: true},
	kind.Application: {mayBeTiming: mayBeTimer, recorded: true},
	kind.Job:         {mayBeTiming: mayBeTimer, takesOver: true, skipsLeases: true},
	kind.Worker:      {mayBeTiming: mayBeTimer, takesOver: true, findsWork: true},
	kind.Scheduler:   {mayBeTiming: mayBeLateTicks, takesOver: true, findsWork: true, ticks: true},
}

func rulesOf(c *program.Config) kindRules { return kinds[kind.Of(c)] }
