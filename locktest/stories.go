package locktest

import (
	"context"
	"flag"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/search"
	"github.com/lockcheck/lockcheck/reports"
)

// tell plays generated stories, in real or in virtual time, and reports each finding.
func (s *suite) tell(t *testing.T, spec run.Spec) {
	t.Helper()
	out, kept, err := s.folder(t)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	ctx, cancel := inTime(t)
	defer cancel()
	var firstRace sync.Once
	for n := range max(s.Repeat, 1) {
		spec.Seed = s.Seed + int64(n)
		stories := search.Stories{Spec: spec, Plan: batch.Plan{
			Budget: s.Budget, Cache: s.cache, Out: out, Serve: s.serve, FailFast: failsFast(),
			Command: func(batch.Case) string { return repeatCommand(t.Name(), spec.Seed) },
		}}
		stories.Inspect = func(dir string) {
			if race, _ := races(dir); race != "" { // a log that cannot be read shows no race
				firstRace.Do(func() { t.Errorf(raceFound, race) })
			}
		}
		result, err := stories.Run(ctx, func(*search.Finding) {})
		for _, f := range result.Findings {
			s.reportFinding(t, f, out, kept)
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
		s.reportCoverage(t, result.Summary)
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
func (s *suite) reportFinding(t *testing.T, f *search.Finding, out string, kept bool) {
	t.Helper()
	text, err := reportText(f.Run, kept)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	if f.Run.Status == reports.Violation && f.Spec.Runtime == run.VirtualRuntime {
		if text, err = s.confirm(t, *f, out, text); err != nil {
			t.Errorf("locktest: %v", err)
		}
	}
	if f.Runs > 0 {
		text += fmt.Sprintf("\n%-10s%d of %d repeated runs of this scenario failed the same way:\n\n%s", "Story", f.Hits, f.Runs, f.Source())
	}
	if f.Run.Status == reports.Inconclusive && s.AllowInconclusive {
		t.Log(text)
		return
	}
	t.Error(text)
}

// reportCoverage says what the stories of a lock without findings have tested. r may be nil.
func (s *suite) reportCoverage(t *testing.T, r *reports.Run) {
	t.Helper()
	if r == nil || r.Status != reports.Pass {
		why := "no story proved anything"
		if r != nil {
			why = strings.Join(r.Reasons, "; ")
		}
		if s.AllowInconclusive {
			t.Skip(why)
		}
		t.Fatal(why)
	}
	untested := r.Skipped
	if missing := r.Coverage.Untested(); missing != "" {
		untested = append([]string{missing}, untested...)
	}
	text := fmt.Sprintf("no violation; seed %d%s\n%s", r.Seed, s.with(), r.Coverage)
	if len(untested) > 0 {
		text += "\nNot tested: " + strings.Join(untested, ", ")
	}
	t.Log(text)
}
