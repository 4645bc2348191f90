package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/processes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// startWithRecording records the tests of an application, and schedules a round for each race candidate of this shard.
func (s *search) startWithRecording(ctx context.Context) (ok bool, err error) {
	showStep(s.test, "starting the replicas, and recording requests", 0)
	tests := s.testsCase()
	began := time.Now()
	x, err := s.executors.play(tests, s.pace(ctx))
	s.tests = x.Tests
	s.surveyed = time.Now()
	if explore.OutOfTime(ctx) && cmp.Or(err, x.NoModel) != nil {
		s.test.Result.Doubts = append(s.test.Result.Doubts, s.describeShortBudget())
		if err != nil {
			return false, nil
		}
	}
	if err != nil {
		return false, err
	}
	if x.NoModel != nil {
		return false, s.reportFailedRecording(ctx, tests, x)
	}
	app := x.Application
	s.sample = x.played.Run
	s.tally.Routes = judge.NewRoutes(s.spec.Program, app.Catalog)
	if err := errors.Join(x.played.Discard(), s.checkPatterns()); err != nil {
		if app.Recording.Failure != "" { // the tests may have ended before they reached the route
			err = fmt.Errorf("%w\n%s", err, s.describeFailedTests(app.Recording.Failure, x.Logs))
		}
		return false, err
	}
	s.acceptFormerNames(app.Catalog)
	for _, c := range app.Candidates {
		if s.tally.Routes.Owns(c) {
			s.tally.Gate.Plan(c)
			s.schedule.Add(c, s.hasBudget() && s.tally.Gate.IsNew(c))
		}
	}
	s.tally.AddNotes(app.Notes)
	s.reportRecording(app, x.Logs)
	s.growth = growth{wanted: s.executors.wanted() - 1, startUp: s.surveyed.Sub(began), testsFailed: app.Recording.Failure != ""}
	return true, nil
}

// testsCase returns the story that starts the copies of a lane, and records the tests.
func (s *search) testsCase() explore.Case {
	return caseOf(s.spec, "", plan.Story{Summary: "its tests"})
}

// acceptFormerNames lets the findings of a baseline match today's names of their routes.
// A finding whose routes are in the baseline's scope has today's names already.
func (s *search) acceptFormerNames(catalog *routes.Catalog) {
	gate := &s.tally.Gate
	covered := cmp.Or(gate.Earlier, &baseline.Scope{}).Routes
	isOutside := func(name string) bool { return covered[strings.TrimSuffix(name, " (2)")].Operations == nil }
	rename := func(h checker.Harm) []checker.Harm {
		if !slices.ContainsFunc(h.Requests, isOutside) {
			return nil
		}
		return catalog.Rename(h)
	}
	s.test.Result.Rename = rename
	for _, h := range s.spec.Accepted {
		renamed := slices.DeleteFunc(rename(h), func(x checker.Harm) bool { return x.CoveredBy(h) })
		gate.Accepted = slices.Concat(gate.Accepted, renamed)
	}
}

// reportFailedRecording reports that the copies have not started, or that the tests have sent nothing.
func (s *search) reportFailedRecording(ctx context.Context, tests explore.Case, x execution) error {
	result := &s.test.Result
	result.Cut = true
	if ctx.Err() != nil {
		if s.saveLogs(x.Logs) {
			result.Doubts = append(result.Doubts, "the test ended before any request was raced: see the logs in "+s.test.Out)
		}
		return x.played.Discard()
	}
	_, err := s.test.Search(ctx, explore.Kind{
		Next: explore.Each(tests),
		Play: func(context.Context, *explore.Trial) (*run.Played, error) { return x.played, nil },
	})
	return err
}

// checkPatterns returns an error if an entry of --only matches no route. An unmatched entry of --skip only gets a note.
func (s *search) checkPatterns() error {
	c := s.spec.Program
	for _, pattern := range c.Only {
		if err := s.tally.Routes.CheckPattern(pattern); err != nil {
			return fmt.Errorf("%s: %w", c.Place("only"), err)
		}
	}
	for _, pattern := range c.Skip {
		if s.tally.Routes.CheckPattern(pattern) != nil {
			s.test.Result.Notes = append(s.test.Result.Notes, fmt.Sprintf("--skip %s matched no route", pattern))
		}
	}
	return nil
}

func (s *search) reportRecording(app *execute.Application, logs processes.Logs) {
	result := &s.test.Result
	recording := app.Recording
	s.recorded = judge.Recorded{Requests: recording.Requests, Skipped: recording.Skipped, Unread: app.Unread}
	changing, all := s.tally.Routes.Changing()
	found := fmt.Sprintf("%d of %s changed data", changing, reports.Counted(all, "route"))
	if changing == 0 {
		found = "no route changed data"
	}
	tell(s.test, fmt.Sprintf("recorded %s in %v: %s", reports.Counted(recording.Requests, "request"), recording.Took.Round(time.Second/10), found))
	switch {
	case recording.Failure != "":
		note := s.describeFailedTests(recording.Failure, logs)
		tell(s.test, note)
		s.recorded.Failed = !s.spec.Program.AllowFailedTests
		result.Notes = append(result.Notes, note)
		result.TestsFailed = s.recorded.Failed
	case changing == 0 || s.tally.Routes.HasObstacles():
		if s.saveLogs(logs) {
			result.Notes = append(result.Notes, "the logs of the tests and the replicas are in "+s.test.Out)
		}
	default: // tests that pass may have skipped some, and only their output says which
		s.saveLogs(processes.Logs{processes.TestsLog + ".log": logs[processes.TestsLog+".log"]})
	}
	if recording.Note != "" && s.saveLogs(logs) {
		result.Notes = append(result.Notes, recording.Note+": see "+filepath.Join(s.test.Out, processes.TestsLog+".log"))
	}
	if recording.Skipped > 0 {
		skipped := reports.Counted(recording.Skipped, "request")
		result.Untested = append(result.Untested, fmt.Sprintf("the last %s, which did not fit into the recording", skipped))
	}
}

// describeFailedTests saves the logs, and returns a note that says where they are.
func (s *search) describeFailedTests(failure string, logs processes.Logs) string {
	note := fmt.Sprintf("the tests failed (%s), and the requests that they sent were used", failure)
	if s.saveLogs(logs) {
		note += ": see " + filepath.Join(s.test.Out, processes.TestsLog+".log") + " and the replicas' logs beside it"
	}
	return note
}

// saveLogs reports whether it has saved the logs of the recording. It drops an error, because the result is useful without logs.
func (s *search) saveLogs(logs processes.Logs) bool {
	all := processes.Logs{processes.TestsLog + ".log": ""} // replace the log of an earlier test in any case
	maps.Copy(all, logs)
	return errors.Join(os.MkdirAll(s.test.Out, 0o700), all.Save(s.test.Out)) == nil
}

// phases returns how the test has spent its time so far.
func (s *search) phases() reports.Phases {
	now := time.Now()
	began := cmp.Or(s.tests.Began, now)
	ended := cmp.Or(s.tests.Ended, now)
	parts := s.times.sum()
	parts.Survey = max(0, s.surveyed.Sub(ended))
	return reports.Phases{
		StartUp:   began.Sub(s.test.Began()),
		Recording: ended.Sub(began),
		Search:    now.Sub(ended),
		Parts:     parts,
		Lanes:     s.tracksUsed(),
	}
}

// describeShortBudget says where the time has gone if the budget has ended early.
func (s *search) describeShortBudget() string {
	p := s.phases()
	switch spent := p.StartUp + p.Recording; {
	case spent >= s.test.Budget:
		return fmt.Sprintf("start-up and recording used up the budget of %v (%v): use a longer --budget", s.test.Budget, p)
	case spent > p.Search:
		return fmt.Sprintf("start-up and recording used most of the budget of %v (%v): use a longer --budget", s.test.Budget, p)
	}
	return fmt.Sprintf("the budget of %v ended before the plan did (%v)", s.test.Budget, p)
}
