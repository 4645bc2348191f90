package stories

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest/logging"
	_ "github.com/lockcheck/lockcheck/internal/virtual/redis"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// virtualTest is a search in virtual time.
type virtualTest struct {
	explore.Test
	Options
	Spec run.Spec
}

// virtualStories returns the search for a testLock.
func virtualStories(t testing.TB, kind string, flawed bool) virtualTest {
	t.Helper()
	logging.Disable() // broken connections are the point
	b, err := backends.Find("redis")
	if err != nil {
		t.Fatal(err)
	}
	return virtualTest{Spec: run.Spec{Backend: b, Seed: 1}.Virtual(), Test: explore.Test{Out: t.TempDir(), Serve: serveTestLock(kind, flawed)}}
}

// told is a result with its only total.
type told struct {
	*explore.Result
	Coverage *reports.Coverage
	Summary  *reports.Run
}

func tell(t testing.TB, s virtualTest) told {
	t.Helper()
	s.Subjects = []run.Spec{s.Spec}
	result, err := s.Run(t.Context(), s.Options.Test)
	if err != nil {
		t.Fatal(err)
	}
	return told{result, &result.Totals[0].Coverage, result.Totals[0].Record()}
}

func playVirtual(sc *scenarios.Scenario, o run.Options) (*run.Played, error) {
	o.Player = player.Player{}
	return run.Play(context.Background(), sc, o)
}

// Each flaw needs another move, or another kind of lock.
var flaws = []struct{ kind, property, needs string }{
	{"scripts", "liveness", "restart"},
	{"actors", "lease", "nodes: {A2: A}"},
	{"reentrant", "lease", "re-enter"},
	{"semaphore", "lease", "linger"},
	{"shared", "lease", "-shared"},
	{"shutdown", "liveness", "shut-down"},
	{"two steps", "lease", ""},
}

func TestStoriesFindShrinkAndSaveEachKindOfFlaw(t *testing.T) {
	for _, flaw := range flaws {
		t.Run(flaw.kind, func(t *testing.T) {
			s := virtualStories(t, flaw.kind, true)
			s.FailFast = true
			result := tell(t, s)
			if len(result.Findings) != 1 {
				t.Fatalf("%d findings: %v", len(result.Findings), result.Coverage)
			}
			f := result.Findings[0]
			saved, err := scenarios.Load(filepath.Join(f.Run.Dir, run.SourceFile))
			if err != nil {
				t.Fatal(err)
			}
			if f.Property() != flaw.property || len(saved.Moves) > 4 || !strings.Contains(string(saved.Source), flaw.needs) {
				t.Errorf("want a violation of %s with %q: %s\n%s", flaw.property, flaw.needs, f.Run.Headline(), saved.Source)
			}
			if folders, _ := os.ReadDir(s.Out); len(folders) != 1 {
				t.Errorf("the folders are %v", folders)
			}
			for flawed, want := range map[bool]reports.Status{true: reports.Violation, false: reports.Pass} {
				r, err := playVirtual(saved, run.Options{Spec: s.Spec, Serve: serveTestLock(flaw.kind, flawed)})
				if err != nil || r.Status != want {
					t.Errorf("the saved story, flawed %v: %v, %s", flawed, err, r.Headline())
				}
			}
		})
	}
}

func TestNoSeedHidesAFlaw(t *testing.T) {
	serverstest.Long(t)
	for kind, want := range map[string]string{
		"dead reader": checker.KeptForDead, "dead permit": checker.KeptForDead, "one of hundreds": checker.NotReleased,
	} {
		for seed := range int64(3) {
			s := virtualStories(t, kind, true)
			s.Spec.Seed, s.FailFast = seed, true
			if found := tell(t, s).Findings; len(found) != 1 || found[0].Run.Primary().Cause != want {
				t.Errorf("%s, seed %d: want only %q, got %d findings", kind, seed, want, len(found))
				for _, f := range found {
					t.Logf("%s\n%s", f.Run.Headline(), f.Source())
				}
			}
		}
	}
}

func TestAWitnessHasTheReleaseOfAnotherLock(t *testing.T) {
	s := virtualStories(t, "frees all", true)
	s.FailFast = true
	r := tell(t, s).Findings[0].Run
	report, err := os.ReadFile(filepath.Join(r.Dir, "report.txt"))
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(string(report)), " ")
	for _, want := range []string{"─ release job-", "A had sent a release for the lock", "was meant for the lock", "Free only the lock that is named"} {
		if !strings.Contains(text, want) {
			t.Errorf("the report lacks %q:\n%s", want, report)
		}
	}
}

func TestTheSlowEndingComesOnceForEachExperience(t *testing.T) {
	const lost = "{client: A, move: try}, {client: A, move: cut}, {move: outlast}, {client: A, move: mend}"
	endings, s := new(moves.Endings), virtualStories(t, "plain", false)
	var first *scenarios.Scenario
	took := func(story string) time.Duration {
		sc, err := scenarios.Parse("story.yaml", []byte("name: x\nclients: [A, B, C]\nmoves: ["+story+"]"))
		if err != nil {
			t.Fatal(err)
		}
		r, err := run.Play(t.Context(), sc, run.Options{Spec: s.Spec, Serve: s.Serve, Player: player.Player{Endings: endings}})
		if err != nil || r.Status != reports.Pass {
			t.Fatal(err, r.Headline())
		}
		first = cmp.Or(first, sc)
		return time.Duration(r.History.End()).Round(run.VirtualLease / 4)
	}
	whole := took(lost)
	if again := took(lost); again >= whole {
		t.Errorf("the story took %v, and %v when it came again", whole, again)
	}
	if other := took(lost + ", {client: B, move: visit}"); other != whole {
		t.Errorf("a new experience took %v, want %v", other, whole)
	}
	if endings.Forget(first); took(lost) != whole {
		t.Error("no story examines the experience of a forgotten one")
	}
}

func TestStoriesPassEachKindOfCorrectLock(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	kinds := []string{"shutdown", "actors", "cancel", "reentrant", "semaphore", "shared"}
	if !serverstest.WantsLong() {
		kinds = kinds[:1]
	}
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			s := virtualStories(t, kind, false)
			result := tell(t, s)
			for _, f := range result.Findings {
				t.Errorf("%s\n%s", f.Run.Headline(), f.Source())
			}
			c := result.Coverage
			if result.Summary.Status != reports.Pass || c.Covered != c.Planned || c.Unreachable > c.Planned/20 || c.Passed() != c.Stories {
				t.Errorf("%s: %v; %s", result.Summary.Headline(), c, c.Untested())
			}
			_, untested, _ := strings.Cut(strings.Join(result.Summary.Skipped, "; "), "the capabilities")
			if strings.Contains(untested, kind) || !strings.Contains(untested, "durable") {
				t.Errorf("not tested: %s", untested)
			}
			if folders, _ := os.ReadDir(s.Out); len(folders) > 0 {
				t.Errorf("the folders are %v", folders)
			}
		})
	}
}

func TestAClientMayRefuseToHoldASecondLock(t *testing.T) {
	for _, f := range tell(t, virtualStories(t, "one at a time", false)).Findings {
		t.Errorf("%s\n%s", f.Run.Headline(), f.Source())
	}
}

func TestACauseIsReportedOnceAndIsKnownUnderAnotherSeed(t *testing.T) {
	serverstest.Long(t)
	s := virtualStories(t, "scripts", true)
	s.Exhaustive = true
	first := tell(t, s)
	if len(first.Findings) != 1 || first.Coverage.Failed < 2 {
		t.Fatalf("%d findings in %+v", len(first.Findings), *first.Coverage)
	}
	s.Spec.Seed, s.Spec.Known = 2, first.Coverage.Violations
	if again := tell(t, s); len(again.Findings) > 0 || !slices.Equal(again.Coverage.Violations, s.Spec.Known) {
		t.Errorf("with the baseline %q: %d findings, %+v", s.Spec.Known, len(again.Findings), *again.Coverage)
	}
	s.Serve, s.FailFast = serveTestLock("shutdown", true), true
	if other := tell(t, s); len(other.Findings) != 1 || other.Findings[0].Property() != first.Findings[0].Property() {
		t.Errorf("the baseline %q hides another cause: %+v", s.Spec.Known, *other.Coverage)
	}
}

// C's third acquire is the probe while A is frozen. It is granted only when the story has gone on.
func TestAProbeThatIsGrantedLateReleasesTheLock(t *testing.T) {
	sc, err := scenarios.Parse("late.yaml", []byte("name: late\nclients: [A, B, C]\nmoves: [{client: A, move: try}, {client: A, move: freeze}]"))
	if err != nil {
		t.Fatal(err)
	}
	s := virtualStories(t, "slow", false)
	r, err := playVirtual(sc, run.Options{Spec: s.Spec, Serve: s.Serve})
	if err != nil {
		t.Fatal(err)
	}
	holds, grants := false, 0
	for _, op := range r.History.Ops {
		switch {
		case r.History.Processes[op.Process] != "C":
		case op.Kind == history.KindAcquire && holds:
			t.Fatalf("C acquires at %v, although it holds the lock", time.Duration(op.Call))
		case op.Kind == history.KindAcquire && op.Outcome == history.Done:
			holds, grants = true, grants+1
		case op.Kind == history.KindRelease:
			holds = false
		}
	}
	if grants < 3 || len(r.Skipped) > 0 || r.Status != reports.Pass {
		t.Errorf("%d grants to C, want those of its warm-up, a probe and its turn: %s", grants, r.Headline())
	}
}

// slowRelease needs a second to release each lock of take-hundreds, whose keys contain "-no".
type slowRelease struct {
	backends.Client
	timesOut bool
}

func (l slowRelease) Release(ctx context.Context, key string) error {
	if strings.Contains(key, "-no") {
		if time.Sleep(time.Second); l.timesOut {
			return errors.New("i/o timeout")
		}
	}
	return l.Client.Release(ctx, key)
}

func TestAStoryEndsIfHundredsOfReleasesTimeOut(t *testing.T) {
	sc, err := scenarios.Parse("many.yaml", []byte("name: many\nclients: [A, B, C]\nmoves: [{client: A, move: try}, {client: A, move: take-hundreds}]"))
	if err != nil {
		t.Fatal(err)
	}
	for _, timesOut := range []bool{false, true} {
		b := testBackend("plain", false)
		open := b.Open
		b.Open = func(ctx context.Context, config backends.Config) (backends.Client, error) {
			c, err := open(ctx, config)
			return slowRelease{c, timesOut}, err
		}
		r, err := playVirtual(sc, run.Options{Spec: virtualStories(t, "", false).Spec, Serve: serve(b)})
		if err != nil {
			t.Fatal(err)
		}
		gaveUp := r.Status == reports.Violation && strings.Contains(r.Headline(), "release ended in")
		if gaveUp != timesOut || !timesOut && r.Status != reports.Pass {
			t.Errorf("timesOut=%t: %s", timesOut, r.Headline())
		}
	}
}

func TestAClientMayFailToStartOnlyWhileServersRecover(t *testing.T) {
	for _, c := range []struct {
		fault    string
		failures int32
		want     reports.Status
	}{
		{"{move: restart}, ", 2, reports.Pass},
		{"{move: restart}, ", 1000, reports.Error},
		{"", 1, reports.Error},
	} {
		sc, err := scenarios.Parse("start.yaml", []byte("name: start\nclients: [A, B, C]\nmoves: ["+c.fault+"{client: A, move: shut-down}, {client: A, move: start}]"))
		if err != nil {
			t.Fatal(err)
		}
		var starts atomic.Int32
		b := testBackend("plain", false)
		open := b.Open
		b.Open = func(ctx context.Context, config backends.Config) (backends.Client, error) {
			if again := starts.Add(1) - 3; again > 0 && again <= c.failures {
				return nil, errors.New("no leader")
			}
			return open(ctx, config)
		}
		r, err := playVirtual(sc, run.Options{Spec: virtualStories(t, "", false).Spec, Serve: serve(b)})
		if err != nil || r.Status != c.want || c.want == reports.Pass && len(r.Skipped) > 0 {
			t.Errorf("%+v: %v, %s, not tested: %v", c, err, r.Headline(), r.Skipped)
		}
	}
}

// once is a lock that grants one acquire, which it should refuse, among all its clients and stories.
type once struct {
	backends.Client
	done *atomic.Bool
}

func (l once) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	g, err := l.Client.Acquire(ctx, key, wait)
	if errors.Is(err, backends.ErrBusy) && !l.done.Swap(true) {
		return backends.Grant{TTL: run.VirtualLease}, nil
	}
	return g, err
}

func TestAFailureThatNeverReturnsIsAFindingWithItsRate(t *testing.T) {
	for spared, runs := range map[int32]int{0: 1, 3: 1 + rules.Repeat.Runs} { // the opening has three clients, and is not repeated
		b := testBackend("plain", false)
		open, opened, done := b.Open, new(atomic.Int32), new(atomic.Bool)
		b.Open = func(ctx context.Context, config backends.Config) (backends.Client, error) {
			c, err := open(ctx, config)
			if opened.Add(1) <= spared {
				return c, err
			}
			return once{c, done}, err
		}
		s := virtualStories(t, "", false)
		s.Serve, s.Within = serve(b), time.Nanosecond
		result := tell(t, s)
		if len(result.Findings) != 1 {
			t.Fatalf("%d findings in %+v", len(result.Findings), *result.Coverage)
		}
		if r := result.Findings[0].Run; r.Status != reports.Violation || r.Seen == nil || *r.Seen != (reports.Rate{Hits: 1, Runs: runs}) {
			t.Errorf("%s, seen in %v", r.Headline(), r.Seen)
		}
	}
}

// slowStart returns a client that needs two of the usual leases to start.
func slowStart() func(context.Context, io.Reader, io.Writer, client.Dialer) error {
	b := testBackend("plain", false)
	open := b.Open
	b.Open = func(ctx context.Context, config backends.Config) (backends.Client, error) {
		time.Sleep(2 * run.VirtualLease)
		return open(ctx, config)
	}
	return serve(b)
}

func TestAWrittenStoryMustHappenAsWritten(t *testing.T) {
	const restarted = "{client: B, move: die}, {client: A, move: try}, {client: B, move: start}"
	for _, c := range []struct {
		moves string
		slow  bool
		why   string
	}{
		{restarted, false, ""},
		{"{client: B, move: freeze}, {move: outlast}, {client: C, move: cut}, {client: A, move: wait}", false, ""},
		{"{client: A, move: die}, {client: A, move: start-cut-off}", false, "move A start-cut-off (not available with these servers and clients)"},
		{restarted, true, "move B start (the machine took so long that a lease ended"},
		{"{client: A, move: mend}", false, "move A mend (not possible when A neither holds the lock nor waits for it)"},
		{"{client: A, move: try}, {client: A, move: renew}", false, `move A renew (the client does not declare "renew")`},
		{"{client: A, move: try, fault: reset, to: redis, command: DEL}", false, "(that message was never sent)"},
	} {
		sc, err := scenarios.Parse("story.yaml", []byte("name: x\nclients: [A, B, C]\nmoves: ["+c.moves+"]"))
		if err != nil {
			t.Fatal(err)
		}
		s := virtualStories(t, "plain", false)
		if c.slow {
			s.Serve = slowStart()
		}
		r, err := playVirtual(sc, run.Options{Spec: s.Spec, Serve: s.Serve})
		if err != nil {
			t.Fatal(err)
		}
		if (r.Status == reports.Pass) != (c.why == "") || !strings.Contains(r.Headline(), c.why) || len(r.Skipped) > 0 || verdict.MayBeTooSlow(r.Run) != c.slow {
			t.Errorf("%s: %s; not tested: %v", c.moves, r.Headline(), r.Skipped)
		}
	}
}

func TestAShortBudgetSaysWhatIsMissing(t *testing.T) {
	s := virtualStories(t, "plain", false)
	s.Budget = time.Nanosecond
	c := tell(t, s).Coverage
	if c.Stories != explore.FewestVerdicts || c.Covered == 0 || !strings.Contains(c.Untested(), "pairs of state and move (") {
		t.Errorf("%s; not tested: %s", c, c.Untested())
	}
}

// BenchmarkStories covers the plan for the built-in Redis lock, as locktest.Simulate does.
func BenchmarkStories(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	s, stories := virtualStories(b, "", false), 0
	s.Serve = nil
	for b.Loop() {
		c := tell(b, s).Coverage
		stories += c.Stories
		b.ReportMetric(float64(c.Covered), "pairs")
	}
	b.ReportMetric(float64(stories)/b.Elapsed().Seconds(), "stories/s")
}

func TestAHurriedSearchCountsOnlyThePairsThatMayBeGraver(t *testing.T) {
	const line = `^what may show a graver finding, because --fail-fast looks for one for only 15s: [1-9]\d* pairs with no fault`
	const ordinary = `, [1-9]\d* pairs with an ordinary fault`
	for found, want := range map[reports.Gravity]string{
		reports.NoFault:       `^$`,
		reports.OrdinaryFault: line + `$`,
		reports.LongDelay:     line + ordinary + `$`,
		reports.Narrow:        line + ordinary + `, [1-9]\d* pairs? with a delay longer than the lease$`,
	} {
		s := &search{test: &explore.Test{}, plan: moves.NewPlan(moves.Lock{Permits: 1, Faults: []string{"kill", "pause"}}, 1)}
		s.noteHurry(found)
		if got := strings.Join(s.test.Result.Untested, "\n"); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("after a finding of gravity %d: got %q, want %s", found, got, want)
		}
	}
}
