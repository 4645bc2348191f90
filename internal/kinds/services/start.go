package services

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/processes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/reports"
)

// This file has the two ways in which a search gets its rounds.

// startWithControl plays the control story, and begins the only round of a program whose work the user has given.
func (s *search) startWithControl(ctx context.Context) (ok bool, err error) {
	control := plan.Control(s.spec.Program)
	var first execution
	outcome, err := s.test.Search(ctx, explore.Kind{
		Next: explore.Each(s.caseOf(&round{}, control)),
		Room: func() int { return 1 },
		Play: func(ctx context.Context, t *explore.Trial) (_ *run.Played, err error) {
			first, err = s.playControl(ctx, t.Case)
			return first.played, err
		},
		Assess: func(t *explore.Trial) { s.tally.Assess(t, plan.Round{}, control, false) },
	})
	// Go on if the control story leaves a service stuck, because the model is still valid for the other stories.
	hasViolation := len(outcome.Findings) > 0 && outcome.Findings[0].Run.Status == reports.Violation
	survivesFinding := s.rules.answers && hasViolation && !outcome.Cut
	if err != nil || (outcome.Passed() == 0 && !survivesFinding) {
		s.test.Result.Cut = !errors.Is(err, ErrByWork)
		return false, err
	}
	s.beginRound(plan.Round{}, first.Result)
	return true, nil
}

func (s *search) playControl(ctx context.Context, control explore.Case) (execution, error) {
	x, err := s.executors.play(control, execute.Pace{})
	if err == nil && x.Missed() && s.rules.answers { // retry: the executor has adapted to a timer, or to state in the copies
		x, err = s.executors.play(control, execute.Pace{})
	}
	if ctx.Err() != nil && len(x.Logs) > 0 {
		s.keepLogs(x.Logs)
	}
	if quotesLog(x.NoModel) {
		return execution{}, x.NoModel
	}
	passed := err == nil && x.played.Status == reports.Pass
	if passed || ctx.Err() != nil || !s.spec.Program.ByWork() {
		return x, err
	}
	if record.IsInconclusive(x.NoModel) && len(x.played.Reasons) > 0 {
		s.test.Result.Notes = append(s.test.Result.Notes, "the data was not compared with serial runs: "+x.played.Reasons[0])
	}
	byWork := *s.spec.Program
	byWork.Kind = ""
	s.test.Subjects[0].Program = &byWork
	return execution{}, ErrByWork
}

// startWithRecording records the tests of an application, and schedules a round for each race candidate of this shard.
func (s *search) startWithRecording(ctx context.Context) (ok bool, err error) {
	showStep(s.test, "starting the copies, and recording requests", 0)
	tests := caseOf(s.spec, "", plan.Story{Summary: "its tests"})
	x, err := s.executors.play(tests, s.pace(ctx))
	if err != nil {
		return false, err
	}
	if x.NoModel != nil {
		return false, s.reportFailedRecording(ctx, tests, x)
	}
	app := x.Application
	s.tally.Routes = judge.NewRoutes(s.spec.Program, app.Catalog)
	if err := errors.Join(x.played.Discard(), s.checkPatterns()); err != nil {
		return false, err
	}
	for _, c := range app.Candidates {
		if s.tally.Routes.Owns(c) {
			s.schedule.Add(c)
		}
	}
	s.tally.AddNotes(app.Notes)
	s.whyNoStory = func() string { return s.tally.Routes.WhyNoStory(app.Recording.Requests, app.Unread) }
	s.reportRecording(app, x.Logs)
	return true, nil
}

// reportFailedRecording reports that the copies have not started, or that the tests have sent nothing.
func (s *search) reportFailedRecording(ctx context.Context, tests explore.Case, x execution) error {
	s.test.Result.Cut = true
	if ctx.Err() != nil {
		s.keepLogs(x.Logs)
		return x.played.Discard()
	}
	if quotesLog(x.NoModel) {
		return errors.Join(x.NoModel, x.played.Discard())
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
	changing, all := s.tally.Routes.Changing()
	tell(s.test, fmt.Sprintf("recorded %s in %v: %d of %s changed data",
		reports.Counted(recording.Requests, "request"), recording.Took.Round(time.Second/10), changing, reports.Counted(all, "route")))
	if recording.Failure != "" {
		note := fmt.Sprintf("the tests failed (%s), and the requests that they sent were used", recording.Failure)
		if path, err := saveTestsLog(s.test.Out, logs); err == nil { // ignore an error: the note is useful without the file
			note += ": see " + path
		}
		tell(s.test, note)
		result.Notes = append(result.Notes, note)
	}
	if recording.Skipped > 0 {
		skipped := reports.Counted(recording.Skipped, "request")
		result.Untested = append(result.Untested, fmt.Sprintf("the last %s, which did not fit into the recording", skipped))
	}
	if app.Catalog.HasWebSockets() {
		result.Untested = append(result.Untested, "the messages in WebSockets")
	}
}

func saveTestsLog(dir string, logs processes.Logs) (path string, err error) {
	const name = processes.TestsLog + ".log"
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	return filepath.Join(dir, name), processes.Logs{name: logs[name]}.Save(dir)
}

// quotesLog reports whether err quotes the log of a container. Such an error bypasses the report, which would join its lines.
func quotesLog(err error) bool {
	quoted, ok := errors.AsType[stack.LogError](err)
	return ok && strings.TrimSpace(quoted.Log) != ""
}

// keepLogs saves the logs of serial runs that were cut off, because such runs get no folder.
func (s *search) keepLogs(logs processes.Logs) {
	if s.test.Out == "" {
		return
	}
	dir := filepath.Join(s.test.Out, "serial-runs")
	if err := errors.Join(os.MkdirAll(dir, 0o755), logs.Save(dir)); err == nil { // mention the logs only if they were saved
		doubt := "the test ended while the copies started or made their serial runs: see the logs in " + dir
		s.test.Result.Doubts = append(s.test.Result.Doubts, doubt)
	}
}
