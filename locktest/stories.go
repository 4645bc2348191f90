package locktest

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// tell plays generated stories, in real or in virtual time, and reports each finding.
func (s *suite) tell(t *testing.T, spec run.Spec) {
	t.Helper()
	test, kept := s.test(t)
	ctx, cancel := inTime(t)
	defer cancel()
	var firstRace sync.Once
	options := stories.Options{Inspect: func(dir string) {
		if race, _ := races(dir); race != "" { // a log that cannot be read shows no race
			firstRace.Do(func() { t.Errorf(raceFound, race) })
		}
	}}
	test.Budget, test.Lenient, test.FailFast, test.OnNews = s.Budget, true, failsFast(), func(line string) { t.Log(line) }
	for n := range max(s.Repeat, 1) {
		spec.Seed = s.Seed + int64(n)
		test.Subjects = []run.Spec{spec}
		result, err := test.Run(ctx, options.Test)
		for _, f := range result.Findings {
			s.reportFinding(t, test, f, kept)
		}
		switch {
		case err != nil:
			t.Fatalf("locktest: %v", err)
		case ctx.Err() != nil:
			t.Fatal(outOfTime)
		case t.Failed():
			t.FailNow()
		case len(result.Findings) > 0:
			t.SkipNow()
		}
		s.reportCoverage(t, result)
	}
}

// failsFast reports whether go test has the flag -failfast.
func failsFast() bool {
	f := flag.Lookup("test.failfast")
	return f != nil && f.Value.String() == "true"
}

// serve is the client in virtual time.
func (s *suite) serve(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error {
	return serveLock(ctx, s.Config, in, out, dial)
}

// reportFinding fails the test, unless the finding is an inconclusive story and that is allowed.
func (s *suite) reportFinding(t *testing.T, test explore.Test, f *explore.Finding, kept bool) {
	t.Helper()
	text, err := reportText(f.Run, kept)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	if f.Run.Status == reports.Violation && f.Spec.Runtime == run.VirtualRuntime {
		if text, err = s.confirm(t, test, f.Case, text); err != nil {
			t.Errorf("locktest: %v", err)
		}
	}
	if f.Confirmed {
		text += fmt.Sprintf("\n%-10s%d of %d repeated runs of this scenario failed the same way:\n\n%s", "Story", f.Hits, f.Runs, f.Source())
	}
	if f.Run.Status == reports.Inconclusive && s.AllowInconclusive {
		t.Log(text)
		return
	}
	t.Error(text)
}

// reportCoverage says what the stories of a lock without findings have tested.
func (s *suite) reportCoverage(t *testing.T, result *explore.Result) {
	t.Helper()
	why := result.Doubts
	for _, total := range result.Totals {
		why = append(why, total.Reasons...)
	}
	s.end(t, result, cmp.Or(strings.Join(why, "; "), "no story proved anything"))
	total := result.Totals[0]
	if s.Strict && total.Partial() {
		t.Fatalf("inconclusive: Config.Strict demands a whole test. Not tested: %s", total.Untested())
	}
	untested := total.Skipped
	if missing := total.Untested(); missing != "" {
		untested = append([]string{missing}, untested...)
	}
	text := fmt.Sprintf("no violation; seed %d%s\n%s", total.Spec.Seed, s.with(), total.Coverage)
	for _, limit := range total.Limits {
		text += "\n" + limit.Text
	}
	if len(untested) > 0 {
		text += "\nNot tested: " + strings.Join(untested, ", ")
	}
	t.Log(text)
}
