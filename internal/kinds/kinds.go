// Package kinds lists the kinds of test. Each folder below it has one: it proposes cases and plays them, and
// package explore does the rest: progress, the budget, folders, findings and the status.
//
// A new kind is a function that calls Search. This one runs the workload contention with each of three leases:
//
//	func Test(ctx context.Context, t *explore.Test) error {
//		sc, err := scenarios.Load("contention")
//		if err != nil {
//			return err
//		}
//		var cases []explore.Case
//		for _, spec := range t.Subjects { // the locks that the user has chosen for the suite ci
//			for _, spec.TTL = range []time.Duration{time.Second, 2 * time.Second, 3 * time.Second} {
//				cases = append(cases, explore.Case{Scenario: sc, Spec: spec, Player: player.Player{}})
//			}
//		}
//		_, err = t.Search(ctx, explore.Kind{
//			Rules: explore.Rules{Time: t.Left(), Retries: explore.Patiently, Confirm: explore.Quorum{Runs: 3, Hits: 2}},
//			Next:  explore.Each(cases...),
//		})
//		return err
//	}
//
// Add it to [OfLocks] before the stories, which use up the budget. [player.Player] plays whatever a scenario
// file can have; other cases need a [run.Player] of their own.
package kinds

import (
	"context"
	"errors"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/faults"
	"github.com/lockcheck/lockcheck/internal/kinds/programs"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/services"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/stories"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
)

// OfLocks are the parts of lockcheck run, in order.
var OfLocks = []explore.Part{
	scenario.CheckAdapter,
	faults.Singles,
	stories.Test,
}

// ByData tests a program by its data. The tests of the command replace it, to run on recordings.
var ByData explore.Part = services.Test

// OfProgram is the only part of lockcheck program. Each of its two tests may find that the program suits the other.
func OfProgram(ctx context.Context, t *explore.Test) error {
	return Fenced(t.Subjects[0].Program, testProgram)(ctx, t)
}

func testProgram(ctx context.Context, t *explore.Test) error {
	if t.Subjects[0].Program.ByData() {
		if err := ByData(ctx, t); !errors.Is(err, services.ErrByWork) {
			return err
		}
	}
	if err := programs.Test(ctx, t); !errors.Is(err, programs.ErrService) {
		return err
	}
	return ByData(ctx, t)
}

// PlayerOf returns the player of a run that is stored in a folder.
func PlayerOf(spec run.Spec, dir string) run.Player {
	if spec.Program != nil && spec.Program.ByData() {
		return &execute.Executor{Setting: execute.Setting{Config: spec.Program, Inquiry: inquiryIn(dir)}}
	} else if spec.Program != nil {
		return programs.PlanOf(spec)
	}
	return player.Player{}
}

// inquiryIn returns what was measured for the finding in a folder, or nil. It lacks the lines, because the source may have changed.
func inquiryIn(dir string) *servicelog.Inquiry {
	r, err := run.CheckRun(dir, run.CheckOptions{})
	if err != nil { // a replay needs no history
		return nil
	}
	log := servicelog.Read(r.History.Other)
	if log == nil || log.Window == nil {
		return nil
	}
	return &servicelog.Inquiry{Lead: log.Lead, Window: log.Window, Tables: log.Tables, NeedsOneCopy: log.NeedsOneCopy}
}
