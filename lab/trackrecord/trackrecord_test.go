package trackrecord_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/lab/trackrecord"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	os.Exit(m.Run())
}

var update = flag.Bool("update", false, "write docs/track-record.md from docs/track-record.json")

// public is the number of public reports.
const public = 28

// Each report must have its own scenario, which names its source, and all must
// be in the suite.
func TestEachReportIsAScenario(t *testing.T) {
	all := trackrecord.Reports()
	if len(all) != public {
		t.Errorf("%d reports, want %d", len(all), public)
	}
	suite, err := scenarios.LoadAll("bugs")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	kinds := map[string]bool{}
	for _, r := range all {
		names = append(names, r.Scenario)
		kinds[r.Kind] = true
		sc, err := scenarios.Load(r.Scenario)
		if err != nil {
			t.Error(err)
			continue
		}
		if !strings.HasPrefix(sc.Name, "bug-") || !slices.Contains(sc.Claims, r.Public) {
			t.Errorf("%s does not bear the name of %s: its claims are %v", sc.Name, r.Public, sc.Claims)
		}
		if !strings.Contains(string(sc.Source), r.URL) || !strings.Contains(string(sc.Source), "Kind "+r.Kind+",") {
			t.Errorf("%s does not say that it is %s, of kind %s", sc.Name, r.URL, r.Kind)
		}
		if r.Wrong == "" || r.Subject.What == "" || r.Control.What == "" {
			t.Errorf("%s: %+v does not say what goes wrong, or what was run", r.Scenario, r)
		}
	}
	var inSuite []string
	for _, sc := range suite {
		inSuite = append(inSuite, sc.Name)
	}
	if !slices.Equal(names, inSuite) {
		t.Errorf("the suite bugs has %v, want %v", inSuite, names)
	}
	for k := 1; k <= 17; k++ {
		if kind := fmt.Sprintf("K%d", k); !kinds[kind] {
			t.Errorf("no report is of kind %s", kind)
		}
	}
}

// A row without expectations would be reproduced by any result.
func TestASubjectMustFailInAWayInWhichItsControlMustNot(t *testing.T) {
	for _, r := range trackrecord.Reports() {
		bad, good := expects(t, r, r.Subject), expects(t, r, r.Control)
		shown := false
		for what, value := range bad {
			counter, ok := good[what]
			if value == "violated" && good["status"] == "pass" {
				shown = true // the control must violate nothing
			}
			if value != "held" && value != "not applicable" && value != scenarios.None && what != "status" && ok && counter != value {
				shown = true
			}
		}
		if !shown {
			t.Errorf("%s: nothing that is expected of the subject, %v, is expected otherwise of the control, %v", r.Scenario, bad, good)
		}
	}
}

// expects returns all expectations of a trial, by property, finding and figure.
func expects(t *testing.T, r trackrecord.Report, trial trackrecord.Trial) map[string]string {
	t.Helper()
	sc, subject, err := trial.Subject(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	if !sc.For.Includes(trial.Backend, subject.Traits) {
		t.Errorf("%s is not for %s", sc.Name, trial.Backend)
	}
	all := map[string]string{"status": sc.ExpectedStatus(subject)}
	for property, verdict := range sc.Expected(subject) {
		all[property] = verdict
	}
	for code, found := range sc.ExpectedFindings(subject) {
		all["finding "+code] = found
	}
	for name, figure := range sc.ExpectedFigures(subject) {
		all["figure "+name] = figure.String()
	}
	return all
}

// The published results must be complete and current: a row for each report, ten runs
// each, and a page generated from the numbers.
func TestThePageIsCurrent(t *testing.T) {
	results, err := trackrecord.Read("../../docs/track-record.json")
	if err != nil {
		t.Fatal(err)
	}
	if merged := trackrecord.Merge(results, nil); len(merged) != public {
		t.Errorf("docs/track-record.json has %d of %d reports: run make track-record", len(merged), public)
	}
	for _, r := range results {
		for _, o := range []trackrecord.Outcome{r.Subject, r.Control} {
			if o.Runs < 10 || o.AsExpected+len(o.Differences) != o.Runs {
				t.Errorf("%s: %s has %d runs, %d as expected and %d with differences", r.Scenario, o.What, o.Runs, o.AsExpected, len(o.Differences))
			}
		}
	}
	for _, r := range trackrecord.Reports() {
		at := slices.IndexFunc(results, func(x trackrecord.Result) bool { return x.Scenario == r.Scenario })
		if at < 0 {
			continue
		}
		for _, x := range []struct {
			trial     trackrecord.Trial
			published trackrecord.Outcome
		}{{r.Subject, results[at].Subject}, {r.Control, results[at].Control}} {
			sc, subject, err := x.trial.Subject(t.Context(), r)
			if err != nil {
				t.Fatal(err)
			}
			subject.Versions = x.published.Versions
			if want := trackrecord.Evidence(sc, subject); !slices.Equal(x.published.Expected, want) {
				t.Errorf("%s: %s was expected to show %q, and is now expected to show %q: run make track-record REPORTS=%s", r.Scenario, x.published.What, x.published.Expected, want, r.Scenario)
			}
		}
	}
	if *update {
		if err := os.WriteFile("../../docs/track-record.md", trackrecord.Markdown(results), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	page, err := os.ReadFile("../../docs/track-record.md")
	if err != nil {
		t.Fatal(err)
	}
	if string(page) != string(trackrecord.Markdown(results)) {
		t.Error("docs/track-record.md is not what docs/track-record.json says: run with -update")
	}
}

// Tests some reports for real; `make track-record` runs each of them ten times.
func TestReportsAreReproduced(t *testing.T) {
	serverstest.Gate(t)
	cache := servers.NewCache()
	t.Cleanup(func() {
		if err := cache.Close(); err != nil {
			t.Error(err)
		}
	})
	clients := trackrecord.Clients{Dir: "../../clients", Bin: "../../bin/trackrecord"} // kept, so that go build links only what has changed
	if err := clients.Build(t.Context()); err != nil {
		t.Fatal(err)
	}
	all, err := trackrecord.Choose([]string{"bug-shedlock-2583", "bug-redlock-py-6", "bug-mockforge-968", "bug-redsync-126", "bug-sim-6864"})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range all {
		t.Run(r.Scenario, func(t *testing.T) {
			res, err := trackrecord.Run(t.Context(), r, trackrecord.Options{Runs: 1, Clients: clients, Cache: cache, Out: t.TempDir()})
			if errors.Is(err, exec.ErrNotFound) {
				t.Skipf("%v (lockcheck doctor says how to install it)", err)
			}
			if err != nil {
				t.Fatal(err)
			}
			for _, o := range []trackrecord.Outcome{res.Subject, res.Control} {
				if o.AsExpected != 1 || len(o.Expected) == 0 || len(o.Versions) == 0 {
					t.Errorf("%s: %+v", o.What, o)
				}
			}
		})
	}
}

// A missing program, or a row that does not exist, must give an error.
func TestWhatCannotBeRunIsAnError(t *testing.T) {
	all, err := trackrecord.Choose([]string{"bug-shedlock-2583"})
	if err != nil {
		t.Fatal(err)
	}
	r := all[0]
	r.Subject.Client, r.Subject.Lock = []string{"go/none"}, "none"
	_, err = trackrecord.Run(t.Context(), r, trackrecord.Options{Runs: 1, Clients: trackrecord.Clients{Bin: t.TempDir()}, Out: t.TempDir()})
	if err == nil || !strings.Contains(err.Error(), "bug-shedlock-2583") {
		t.Errorf("the error is %v", err)
	}
	if _, err := trackrecord.Choose([]string{"bug-none-1"}); !errors.Is(err, trackrecord.ErrUnknown) {
		t.Errorf("the error is %v", err)
	}
}

// Each release must have a published result. This test installs nothing.
func TestTheReleasesAreCurrent(t *testing.T) {
	results, err := trackrecord.Read("../../docs/track-record.json")
	if err != nil {
		t.Fatal(err)
	}
	published := map[string]*trackrecord.ReleaseOutcome{}
	for _, r := range results {
		published[r.Scenario] = r.Release
	}
	for _, r := range trackrecord.Reports() {
		if r.Release == nil {
			continue
		}
		if _, err := r.Release.Lock.Files(); err != nil {
			t.Error(err)
		}
		o := published[r.Scenario]
		isCurrent := o != nil && o.Library == r.Release.Lock.String() && o.Runs >= 10
		if !isCurrent {
			t.Fatalf("%v has no current result: run make track-record REPORTS=%s", r.Release.Lock, r.Scenario)
		}
	}
}
