// Package execute runs two copies of a program. It first makes the serial runs from which package learn builds the
// model, and then plays stories. The servers stay up from story to story, and their data is restored.
//
// The packages processes, store and requests own what is outside lockcheck; owners.go has their interfaces.
// engine.go has the course of a story, and kinds.go what differs between the kinds of programs.
package execute

import (
	"context"
	"errors"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/processes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Setting is what all stories of a test have in common.
type Setting struct {
	Config *program.Config
	// Tell shows a line to the user. If it is nil, the line goes to standard error.
	Tell func(line string)
	// Images are those of the compose file in Config. If it is nil, the executor builds them when it needs them.
	Images *stack.Images
	// Tried is called, perhaps repeatedly, once the program has run long enough to check which files it writes. It may be nil.
	Tried func()
	// Inquiry is the explanation of a finding that is being replayed, or nil. It goes into each history.
	Inquiry *servicelog.Inquiry
	// Observe gets everything that the executor sees, in order: each learn.Observation, recorder.Recording, Replayed
	// and Played. It may be nil.
	Observe func(event any)
}

// Replayed is a recorded request that has been sent again alone.
type Replayed struct {
	Index int
	routes.Replay
}

// Played is a story that has ended.
type Played struct {
	Moves   []scenarios.Move
	Story   *oracle.Story // nil if no request was sent
	Failure error
	ByModel bool // the failure follows from an observation that the model has rejected
}

// Pace has the settings that may change from story to story.
type Pace struct {
	// Hurry ends leases early where the servers allow that.
	Hurry bool
	// Takeover is the longest time that a worker or a scheduler has needed to take over after a kill, or 0.
	Takeover time.Duration
	// Abort ends the story when it is closed. It may be nil.
	Abort <-chan struct{}
}

// Result is what an executor knows after a story.
type Result struct {
	learn.Knowledge
	Notes   learn.Notes
	Failure error // why the story has no verdict, or nil
	NoModel error // equals Failure if the serial runs have failed, and is nil otherwise
	// Application is set only by the first story of an application, which records its tests.
	Application *Application
	Tests       Period // of an application
	// Logs is set only with NoModel or Application.
	Logs processes.Logs
}

// Missed reports whether the story did not happen as planned.
func (r Result) Missed() bool { return errors.Is(r.Failure, oracle.ErrMissed) }

// Executor plays the stories of one test, one at a time. On a kept stage, the caller must close it before the stage.
// Result, CanPlay and Logs describe the last story, so call them only after Play.
type Executor struct {
	Setting
	Pace

	live   *live   // nil before the first story
	engine *engine // nil before the first story
	result Result
}

// Faults implements run.Player.
func (*Executor) Faults(*scenarios.Scenario) (all []scenarios.FaultUse) {
	for _, fault := range []string{worklog.Reset, worklog.Freeze, worklog.Terminate, worklog.Kill, worklog.KillMain} {
		all = append(all, scenarios.FaultUse{Fault: fault, On: []string{a}})
	}
	return all
}

// Play implements run.Player. The first call also starts the copies, and makes the serial runs.
func (x *Executor) Play(ctx context.Context, on *stage.Stage, sc *scenarios.Scenario) (err error) {
	if !on.Kept {
		defer func() { err = errors.Join(err, x.Close()) }()
	}
	ctx, cancel := withAbort(ctx, x.Abort)
	defer cancel()
	if x.live == nil {
		x.live = newLive(x.Setting, on)
		x.engine = newEngine(x.live.env, x.live.open)
	}
	x.result = x.engine.play(ctx, on.Events, x.Pace, sc.Moves)
	if x.Inquiry != nil {
		record.Note(on.Events, history.Event{F: servicelog.InquiryEvent, Value: record.Encode(x.Inquiry)})
	}
	return x.result.Failure
}

// AwaitTimers waits for a timer of a service that has not run so far, and adds its work to the model. Call it only after Play.
// The end of ctx is a failure only if a timer has been noticed.
func (x *Executor) AwaitTimers(ctx context.Context) Result {
	n := x.engine
	failure := n.modeller.afterAll(ctx)
	if failure != nil {
		failure = n.settleFailure(ctx, failure)
	}
	return n.resultWith(failure)
}

func withAbort(ctx context.Context, abort <-chan struct{}) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-abort:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// Result returns the result of the last story.
func (x *Executor) Result() Result {
	result := x.result
	if result.NoModel != nil || result.Application != nil {
		result.Logs = x.Logs()()
	}
	return result
}

// CanPlay reports whether another story can follow on the same stage.
func (x *Executor) CanPlay() bool { return x.engine.canPlay() }

// Logs captures the output so far. The returned function masks the secrets in it.
func (x *Executor) Logs() func() processes.Logs { return x.live.group.Logs() }

// Close ends the copies, and writes their logs into the stage's folder. A further story starts new copies.
func (x *Executor) Close() error {
	if x.live == nil {
		return nil
	}
	err := x.live.close()
	x.live = nil
	return err
}
