package services

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/processes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/sys/logquote"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/reports"
)

// startWithControl plays the control story, and begins the only round of a program whose work the user has given.
func (s *search) startWithControl(ctx context.Context) (ok bool, err error) {
	control := plan.Control(s.spec.Program)
	var first execution
	outcome, err := s.test.Search(ctx, explore.Kind{
		Next: explore.Each(s.caseOf(&round{track: s.tracks[0]}, control)),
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
	only := s.openRound(plan.Round{})
	s.tracks[0].take(only)
	s.beginRound(only, first.Result)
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

// keepQuotedLog saves the log that a failure quotes, for failures that get no run and so no folder.
func keepQuotedLog(failure error, t *explore.Test) error {
	quoted, ok := errors.AsType[logquote.Error](failure)
	if !ok || t.Out == "" {
		return failure
	}
	known := secret.Find(t.Subjects[0].Program.Texts(), os.Environ())
	name := quoted.Name + ".log"
	logs := processes.Logs{name: secret.HideFields(known.Hide(quoted.Log))}
	if err := errors.Join(os.MkdirAll(t.Out, 0o755), logs.Save(t.Out)); err != nil {
		return errors.Join(failure, err)
	}
	return fmt.Errorf("%w\nThe whole log is in %s", failure, filepath.Join(t.Out, name))
}

// keepLogs saves the logs of serial runs that were cut off, because such runs get no folder.
func (s *search) keepLogs(logs processes.Logs) {
	if s.test.Out == "" {
		return
	}
	dir := filepath.Join(s.test.Out, "serial-runs")
	if err := errors.Join(os.MkdirAll(dir, 0o755), logs.Save(dir)); err == nil { // mention the logs only if they were saved
		doubt := "the test ended while the replicas started or made their serial runs: see the logs in " + dir
		s.test.Result.Doubts = append(s.test.Result.Doubts, doubt)
	}
}
