package learn

import (
	"github.com/lockcheck/lockcheck/internal/kinds/services/kind"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// rules holds everything in this package that differs between the kinds of program.
type rules struct {
	// answer sets Request.Answer from the reply and the calls so far. It may set Request.Failure too.
	answer func(*Answers, *Request, servicelog.Calls)
	// finish returns an error if the complete model could not detect any flaw.
	finish func(*Model) error

	// comparesAnswers means that clients get answers, which must match those of a serial run.
	comparesAnswers bool
	// queuesWork means that a request may leave work for a companion or a timer.
	queuesWork bool
	// mayRemember means that a number which drifts between serial runs may come from a cache in the copies.
	mayRemember bool
	// setupMayReset means that --setup stands in for --reset if the first request changes no data that can be restored.
	setupMayReset bool
	// skipsIneffective means that a request without a visible effect gives ErrNoEffect, so the caller can skip the request.
	skipsIneffective bool
	// mustCall means that a run without any call makes the test inconclusive.
	mustCall bool

	// obstacle tells the user why serial runs on reused copies may disagree.
	obstacle string
	// obstacleIfFresh tells the user why serial runs on new copies may disagree.
	obstacleIfFresh string
}

// The likely reasons why serial runs disagree.
const (
	chanceOrFiles = "The program decides at random or by the time, " +
		"or it keeps state that lockcheck does not restore, such as a file"
	memoryOrChance = "Each replica may keep a cache, a rate limit or its sessions in memory, " +
		"or the request decides at random or by the time"
	memoryOfSlowCopies = "The replicas may remember earlier requests, as a cache or a rate limit does, " +
		"and they start too slowly to be replaced for each story"
)

var kinds = map[kind.Kind]rules{
	kind.Service: {
		answer:          (*Answers).setForService,
		finish:          nothingToCheck,
		comparesAnswers: true,
		queuesWork:      true,
		mayRemember:     true,
		setupMayReset:   true,
		obstacle:        memoryOfSlowCopies,
		obstacleIfFresh: chanceOrFiles,
	},
	kind.Application: {
		answer:           (*Answers).setForService,
		finish:           nothingToCheck,
		comparesAnswers:  true,
		queuesWork:       true,
		mayRemember:      true,
		skipsIneffective: true,
		obstacle:         memoryOrChance,
		obstacleIfFresh:  memoryOrChance,
	},
	kind.Job: {
		answer:          (*Answers).setForJob,
		finish:          finishJob,
		mustCall:        true,
		obstacle:        chanceOrFiles,
		obstacleIfFresh: chanceOrFiles,
	},
	kind.Worker:    daemonRules,
	kind.Scheduler: daemonRules,
}

var daemonRules = rules{
	answer:          keepAnswer,
	finish:          nothingToCheck,
	obstacle:        chanceOrFiles,
	obstacleIfFresh: chanceOrFiles,
}

// keepAnswer changes nothing, because an item or a tick has no reply to derive an answer from.
func keepAnswer(*Answers, *Request, servicelog.Calls) {}

func nothingToCheck(*Model) error { return nil }
