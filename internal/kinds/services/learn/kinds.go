package learn

import "github.com/lockcheck/lockcheck/internal/record/servicelog"

// kind has the rules that differ between the kinds of programs.
type kind struct {
	// answer says what a request has promised, given all calls so far. It may set Request.Failure too.
	answer func(*Model, *Request, servicelog.Calls)
	// finish checks that the complete model can show a flaw.
	finish func(*Model) error
	// compile completes the log of a story.
	compile func(*Model, *Story, *servicelog.Log)
	// review returns why a story has no verdict, or nil. It may add to the judgement.
	review func(*Model, *Story, *Judgement) error
}

var kinds = map[servicelog.Kind]kind{
	servicelog.Service:   {(*Model).answerOfService, nothingToCheck, (*Model).compileService, (*Model).reviewService},
	servicelog.Job:       {(*Model).answerOfRun, (*Model).finishJob, (*Model).compileJob, (*Model).reviewJob},
	servicelog.Worker:    {asOffered, nothingToCheck, (*Model).compileWorker, (*Model).reviewDaemon},
	servicelog.Scheduler: {asOffered, nothingToCheck, (*Model).compileScheduler, (*Model).reviewScheduler},
}

// asOffered leaves the answer of an item or a tick alone, because nobody gets one.
func asOffered(*Model, *Request, servicelog.Calls) {}

func nothingToCheck(*Model) error { return nil }
