package oracle

import (
	"github.com/lockcheck/lockcheck/internal/kinds/services/kind"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// rules holds everything in this package that differs between the kinds of program.
type rules struct {
	// compile completes the log of a story.
	compile func(*Oracle, *Story, *servicelog.Log)
	// review returns why a story has no verdict, or nil. It may change the judgement.
	review func(*Oracle, *Story, *Judgement) error
	// listsExcuses means that the judgement gets a remark for each tolerated difference from a serial run.
	listsExcuses bool
}

var kinds = map[kind.Kind]rules{
	kind.Service:     {compile: (*Oracle).compileService, review: (*Oracle).reviewService, listsExcuses: true},
	kind.Application: {compile: (*Oracle).compileService, review: (*Oracle).reviewService, listsExcuses: true},
	kind.Job:         {compile: (*Oracle).compileJob, review: (*Oracle).reviewJob, listsExcuses: true},
	kind.Worker:      {compile: (*Oracle).compileWorker, review: (*Oracle).reviewDaemon, listsExcuses: true},
	kind.Scheduler:   {compile: (*Oracle).compileScheduler, review: (*Oracle).reviewScheduler},
}
