package execute

import (
	"context"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/kind"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/scenarios"
)

// kindRules is how execution differs between the kinds of programs.
type kindRules struct {
	// newDriver returns the parts that play the stories, and that make the model.
	newDriver func(*env, *tools) (driver, modeller)
	// rewind undoes the chosen changes to the data, or all of them.
	rewind func(ctx context.Context, e *env, which func(contents.Change) bool) error
	// checkSerial returns an error if the nth request of a serial run has failed so badly that no model can be made.
	checkSerial func(e *env, x *attempt, nth int) error

	longestLog    int64 // how many bytes of each log a finding keeps
	recorded      bool  // the requests come from the application's tests
	findsWork     bool  // the copies fetch their work themselves
	startsProcess bool  // each request is a new process
}

func rulesOf(c *program.Config) kindRules {
	rules := kindRules{rewind: undoChanges, checkSerial: checkSerialRequest, longestLog: 1 << 20}
	switch kind.Of(c) {
	case kind.Service:
		rules.newDriver = newService
	case kind.Application:
		rules.newDriver = newApplication
		rules.recorded = true
		rules.longestLog /= 16 // an application may have dozens of findings, and its log is mostly about other routes
	case kind.Job:
		rules.newDriver = newJob
		rules.rewind = wipeAndSetUp
		rules.checkSerial = checkSerialRun
		rules.startsProcess = true
	case kind.Worker:
		rules.newDriver = newWorker
		rules.findsWork = true
	case kind.Scheduler:
		rules.newDriver = newScheduler
		rules.findsWork = true
	}
	return rules
}

// driver plays the parts of a story that depend on the kind of program.
type driver interface {
	// begin prepares the copies and the data.
	begin(context.Context, *story) error
	// move makes a move if this kind has its own form of that move.
	move(context.Context, *story, scenarios.Move) (made bool, err error)
	// end lets the copies finish, and completes what the story has observed.
	end(context.Context, *story) error
	// abort cleans up after a move or the end has failed.
	abort(context.Context, *story) error
}

// modeller makes the model, and keeps it up to date.
type modeller interface {
	// start starts the copies, and makes the serial runs. For an application, it returns the recording instead.
	start(context.Context) (*Application, error)
	// beforeStory provides the model for a story. round is the ID of the story's round.
	beforeStory(ctx context.Context, round string, moves []scenarios.Move) error
	// afterStory and afterVerdict look for signs that the model is wrong. Each takes the story's failure so far, which
	// may be nil, and returns the failure that counts.
	afterStory(ctx context.Context, s *oracle.Story, failure error) error
	afterVerdict(ctx context.Context, s *oracle.Story, failure error) error
	// afterAll is called when the planned stories have ended. It waits for a timer that the model lacks, and learns it.
	afterAll(context.Context) error
}

// fixedModel is a modeller whose model never changes. The function makes the serial runs.
type fixedModel func(context.Context) error

func (m fixedModel) start(ctx context.Context) (*Application, error) { return nil, m(ctx) }

func (fixedModel) beforeStory(_ context.Context, round string, _ []scenarios.Move) error {
	return requireOnlyRound(round)
}

func (fixedModel) afterStory(_ context.Context, _ *oracle.Story, failure error) error { return failure }

func (fixedModel) afterVerdict(_ context.Context, _ *oracle.Story, failure error) error {
	return failure
}

func (fixedModel) afterAll(context.Context) error { return nil }

func requireOnlyRound(round string) error {
	if round != "" {
		return fmt.Errorf("the move %s-%s names recorded requests, and this test has none", move.From, round)
	}
	return nil
}
