package services

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/recordings"
	"github.com/lockcheck/lockcheck/internal/run"
	_ "github.com/lockcheck/lockcheck/internal/servers/all"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

var (
	records = flag.Bool("record", false, "play the whole search of every subject, and replace the recordings")
	updates = flag.Bool("update", false, "rewrite the expected plans, verdicts and causes of the recordings")
)

func TestMain(m *testing.M) {
	serverstest.UseAllPlaces()
	serverstest.Main(m)
}

// instance is a subject in its family.
type instance struct {
	*family
	subject
}

// eachSubject runs a parallel test for each subject that a function chooses.
func eachSubject(t *testing.T, chosen func(instance) bool, test func(*testing.T, instance)) {
	for i := range families {
		for _, s := range families[i].subjects {
			if x := (instance{&families[i], s}); chosen(x) {
				x.run(t, test)
			}
		}
	}
}

func (x instance) run(t *testing.T, test func(*testing.T, instance)) {
	t.Run(x.String(), func(t *testing.T) {
		t.Parallel()
		test(t, x)
	})
}

func (x instance) String() string { return x.family.name + "/" + x.subject.name }

// file returns the path of the subject's recording without its extension.
func (x instance) file() string {
	return filepath.Join("testdata", "recordings", x.family.name, strings.Trim(regexp.MustCompile(`[^\w.-]+`).ReplaceAllString(x.subject.name, "-"), "-."))
}

// spec describes the subject. It skips a live test that cannot run here.
func (x instance) spec(t *testing.T, live bool) run.Spec {
	folder := strings.Replace(x.folder, "*", strings.FieldsFunc(x.subject.name, func(r rune) bool { return r == ' ' || r == ',' })[0], 1)
	return specOf(t, folder, func(c *program.Config) {
		if x.choose(c, x.subject.name); x.faults != "" {
			c.Faults = strings.Split(x.faults, ",")
		}
		if c.IsService() {
			c.Linger = x.linger()
		}
		if live {
			needServers(t)
		}
		if live && x.needs != nil {
			x.needs(t, c)
		}
	})
}

// linger returns a short --linger, unless the subject begins its work late.
func (x instance) linger() time.Duration {
	switch name := x.subject.name; {
	case strings.Contains(name, "202"), strings.Contains(name, "STARTS="):
		return 0
	case strings.Contains(name, "SLEEPS=3.5"): // the tick comes after the watch of the first request, and before the test may end
		return 1750 * time.Millisecond
	}
	return time.Second
}

// specOf describes the program in a folder of testdata.
func specOf(t testing.TB, folder string, change func(*program.Config)) run.Spec {
	t.Helper()
	c := &program.Config{Timeout: program.DefaultTimeout}
	err := c.Read(filepath.Join("testdata", folder), func(string) bool { return false })
	change(c)
	if err = errors.Join(err, c.Check()); err != nil {
		t.Fatal(err)
	}
	spec, err := run.Spec{Seed: 1}.ForProgram(c)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

var hasClients = sync.OnceValue(func() bool { return exec.Command("/usr/bin/python3", "-c", "import redis, psycopg2").Run() == nil })

func needServers(t *testing.T) {
	if testing.Short() {
		t.Skip("needs servers")
	}
	serverstest.Need(t, "redis")
	serverstest.Need(t, "postgres")
	if !hasClients() {
		t.Skip("needs redis-py and psycopg2")
	}
}

// runTest runs a test that has one part, and ends at its first finding unless it goes on.
func runTest(t testing.TB, goesOn bool, part explore.Part, subjects ...run.Spec) *explore.Result {
	t.Helper()
	result, err := explore.Test{Subjects: subjects, Out: t.TempDir(), FailFast: !goesOn, Cache: serverstest.Cache()}.Run(t.Context(), part)
	if err != nil {
		t.Fatal(err, result.Notes)
	}
	return result
}

// check compares the result of a search with what the subject must get.
func (x instance) check(t *testing.T, result *explore.Result) {
	t.Helper()
	var text string
	switch {
	case len(result.Findings) == 0:
		text = fmt.Sprint(result.Notes, result.Totals[0].Reasons, result.Answers, result.Untested)
	case x.goesOn:
		var harms, ignorable []string
		for _, f := range result.Findings {
			harms = append(harms, fmt.Sprint(f.Run.Harm()))
			ignorable = append(ignorable, f.Run.Diagnosis.Ignore...)
		}
		text = strings.Join(harms, "; ")
		if x.family.name == "harmless" {
			slices.Sort(ignorable)
			text += "; " + ignoreLine(slices.Compact(ignorable))
		}
	default:
		text = reportOf(t, result.Findings[0].Run) + fmt.Sprint(result.Answers)
	}
	if result.Status() != x.status || !regexp.MustCompile(x.want).MatchString(text) {
		t.Fatalf("got %s, want %s with %q: %.4000s", result.Status(), x.status, x.want, text)
	}
}

// ignoreLine returns the offered entries of --ignore as a line of lockcheck.yaml, or "" if there are none.
func ignoreLine(entries []string) string {
	if entries == nil {
		return ""
	}
	return `ignore: ["` + strings.Join(entries, `", "`) + `"]`
}

// reportOf returns the report of a stored run in one line.
func reportOf(t *testing.T, found *reports.Run) string {
	if again, err := run.CheckRun(found.Dir, run.CheckOptions{}); err != nil || again.Story() != found.Story() {
		t.Errorf("the stored run is judged differently: %v", err)
	}
	var report strings.Builder
	if err := reports.Text(&report, found, reports.Options{Width: 100}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(report.String()), " ")
}

// causeOf returns the cause of a stored run, or "".
func causeOf(r *reports.Run) string {
	if r.Diagnosis != nil {
		return r.Diagnosis.Cause
	}
	return ""
}

// readRecording returns the events in a recording. edit may change the JSON of each.
func readRecording(t testing.TB, path string, edit func(json.RawMessage) json.RawMessage) []any {
	text, err := recordings.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	events, err := readEvents(bytes.NewReader(text), edit)
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return events
}

// rerun makes the subject's search on its recording. It also returns the plan, the verdicts and the causes as a text.
func (x instance) rerun(t *testing.T) (*explore.Result, string) {
	return x.rerunAs(t, x.spec(t, false), slices.Clone)
}

func (x instance) rerunAs(t *testing.T, spec run.Spec, edit func(json.RawMessage) json.RawMessage) (*explore.Result, string) {
	var s *search
	var recorded *rerun
	result := runTest(t, x.goesOn, func(ctx context.Context, test *explore.Test) error {
		recorded = newRerun(test, readRecording(t, x.file()+".jsonl.gz", edit))
		s = newSearch(test, recorded)
		return s.run(ctx)
	}, spec)
	lines := []string{"# plan"}
	if only := s.tracks[0].round; only != nil {
		lines = append(lines, planLines(only.queue.Plan, "")...)
	}
	lines = slices.Concat(lines, []string{"# verdicts"}, recorded.played, []string{"# result: " + string(result.Status())})
	for _, f := range result.Findings {
		lines = append(lines, f.Run.Story().String(), causeOf(f.Run))
		if d := f.Run.Diagnosis; d != nil {
			for _, s := range d.Statements {
				lines = append(lines, fmt.Sprintf("  %s of %s: %s", s.Role, s.Client, s.Text))
			}
			lines = append(lines, d.Between, d.Repair, ignoreLine(d.Ignore))
		}
	}
	return result, strings.Join(slices.DeleteFunc(append(lines, result.Notes...), func(l string) bool { return l == "" }), "\n") + "\n"
}

// Each recording has a text beside it, with the plan, the verdict of each story, and the causes.
func TestRecordings(t *testing.T) {
	eachSubject(t, func(instance) bool { return true }, func(t *testing.T, x instance) {
		result, got := x.rerun(t)
		x.check(t, result)
		// Earlier releases lost the text of those statements, and lacked companions, the evidence for those causes, and this fault.
		if !slices.Contains([]string{"probe", "queues", "named"}, x.family.name) && x.faults != "api-conflict" {
			for _, f := range result.Findings {
				checkWithoutFacts(t, f.Run)
			}
		}
		x.compareText(t, got)
	})
}

// compareText compares got with the text beside the recording. With -update, it replaces that text.
func (x instance) compareText(t *testing.T, got string) {
	if want, err := os.ReadFile(x.file() + ".txt"); *updates {
		if err := os.WriteFile(x.file()+".txt", []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got != string(want) {
		t.Errorf("the result differs from %s.txt (%v). If it is right, run this test with -update:\n%s", x.file(), err, got)
	}
}

// checkWithoutFacts checks that a run keeps its harm and its flaw in the form in which earlier releases stored it.
func checkWithoutFacts(t *testing.T, found *reports.Run) {
	for name, newer := range map[string]string{
		"history.jsonl": `"facts":\{.*\},("sent")|,"value":\{("still_queued":true)?\}|.*"f":"inquiry".*\n`,
		"run.json":      `"headline": ?"(?:[^"\\]|\\.)*",`,
	} {
		path := filepath.Join(found.Dir, name)
		text, err := os.ReadFile(path)
		if err = errors.Join(err, os.WriteFile(path, regexp.MustCompile(newer).ReplaceAll(text, []byte("$1")), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if old, err := run.CheckRun(found.Dir, run.CheckOptions{}); err != nil || verdictOf(old) != verdictOf(found) || flawOf(old) != flawOf(found) {
		t.Errorf("without facts, the cause is %q instead of %q: %v", causeOf(old), causeOf(found), err)
	}
}

func flawOf(r *reports.Run) string {
	name, _, _ := strings.Cut(causeOf(r), ":")
	return name
}

// playLive plays some stories on one lane, and returns their stored runs. It repeats a story that has not come about.
func playLive(t *testing.T, setting execute.Setting, subjects []run.Spec, stories ...plan.Story) (runs []*reports.Run) {
	const tries = 3
	serverstest.Admit(t)
	subjects[0].Program.Parallel = 1
	runTest(t, false, func(ctx context.Context, test *explore.Test) error {
		return withLanes(ctx, test, setting, func(l *lanes) error {
			for try := 1; len(runs) < len(stories); try++ {
				x, err := l.play(caseOf(subjects[0], "", stories[len(runs)]), execute.Pace{})
				if err != nil {
					return err
				} else if x.Missed() && x.played.Status == reports.Inconclusive && try < tries {
					t.Log("repeated: ", x.played.Reasons)
					continue
				}
				kept, err := x.played.Keep()
				if runs = append(runs, kept); err != nil {
					return err
				}
			}
			return nil
		})
	}, subjects...)
	return runs
}

func TestWholeSearches(t *testing.T) {
	t.Parallel()
	search := func(t *testing.T, x instance) {
		switch {
		case *records:
		case serverstest.WantsGate():
			serverstest.Gate(t)
		case !slices.Contains(whole, x.String()):
			t.Skip("run by make gate")
		case x.family.name != "wallet":
			serverstest.Long(t)
		}
		if !serverstest.WantsGate() || !x.dependsOnTiming(t) {
			searchLive(t, x)
			return
		}
		for n := range serverstest.TimedRuns {
			t.Run(fmt.Sprint(n+1), func(t *testing.T) {
				t.Parallel()
				searchLive(t, x)
			})
		}
	}
	eachSubject(t, func(instance) bool { return true }, search)
	eachApplication(t, search)
}

// dependsOnTiming reports whether the subject chooses by itself when it works: a worker, a scheduler, or a service with a timer.
func (x instance) dependsOnTiming(t *testing.T) bool {
	hasTimer := strings.Contains(x.subject.name, "TIMER=") || strings.Contains(x.subject.name, "sweeper")
	return hasTimer || rulesOf(x.spec(t, false).Program).findsWork
}

// searchLive makes the subject's whole search on real servers. With -record, it replaces the recording.
func searchLive(t *testing.T, x instance) {
	spec := x.spec(t, true)
	serverstest.Admit(t)
	search := Test
	if *records {
		search = func(ctx context.Context, test *explore.Test) error {
			// The limits of an application choose other stories from the whole plan than from the reduced one.
			text, err := recordSearch(ctx, test, !spec.Program.Records())
			return errors.Join(err, recordings.Write(x.file()+".jsonl.gz", text))
		}
	}
	result := runTest(t, x.goesOn, search, spec)
	x.check(t, result)
}

func TestAHighParallelIsLoweredWithANote(t *testing.T) {
	for parallel, want := range map[int]string{16: "", 17: "--parallel 17 was lowered to 16"} {
		spec := specOf(t, "nightly", func(c *program.Config) { c.Parallel = parallel })
		l := newLanes(t.Context(), &explore.Test{Subjects: []run.Spec{spec}}, execute.Setting{Config: spec.Program})
		if got, _, _ := strings.Cut(strings.Join(l.notes(), ""), ","); got != want {
			t.Errorf("--parallel %d has the note %q, want %q", parallel, got, want)
		}
	}
}
