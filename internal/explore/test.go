package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/reports"
)

// Test is what a user asks for. Its parts search for failures one after another, and add to one result.
type Test struct {
	Cases    []Case     // named scenarios
	Subjects []run.Spec // locks or programs for which the kinds generate cases

	Repeats  int           // of each case or subject; 0 means 1
	SameSeed bool          // all repeats have one seed; otherwise each adds 1
	Budget   time.Duration // for everything; kinds use it up. 0 means none
	Lenient  bool          // the test may exceed its budget until one case has a verdict
	For      time.Duration // like Budget for named scenarios, but their last runs may end later
	Parallel int           // runs of named scenarios at a time; 0 means DefaultParallel
	Crowd    int           // generated cases at a time; 0 leaves that to the kind
	Patient  bool          // a run is repeated with a longer lease if the machine may have been too slow for it

	FailFast   bool // no further case begins after a failure
	Exhaustive bool // a search goes on however many cases fail
	Strict     bool // the user demands a whole test, as with --strict
	// Covered is what the baseline covers of the application that is tested, or nil.
	Covered *baseline.Scope

	Expect Expectation // nil means Gate
	// Tolerate lists statuses that fail nothing, if another run of the same case has a verdict.
	Tolerate []reports.Status

	Out         string            // parent of the runs' folders
	Cache       *servers.Cache    // nil means one for this test
	Serve       stage.Serve       // the client in virtual time; nil means the backend's own
	GoOnUnsaved bool              // see run.Options
	Command     func(Case) string // returns run.Options.Replay; may be nil

	// The functions and the methods of Progress are called one at a time. Each of them may be nil.
	Progress Progress
	OnRun    func(*Trial)      // a run that counts by itself; it has its folder
	OnTotal  func(*Total)      // the trials of a search that passed
	OnNews   func(line string) // a failure has been seen, or has not been confirmed
	// OnStep says how far the search has come, and how long the rest may take. left is 0 if that is not known.
	OnStep func(words string, left time.Duration)

	Result    Result
	began     time.Time
	until     time.Time // when the budget is used up, or zero
	enforce   func()    // starts the timer that cancels the test after its budget and overtime
	announced map[news]bool
}

// Part is a step of a test. It does nothing if the test has nothing for it.
type Part func(context.Context, *Test) error

var errBudget = errors.New("the budget is used up")

const longerBudget = "use a longer --budget"

// overtime returns how long cases in progress and confirmations may go on when a budget is used up. It
// leaves two seconds to end the servers, within a tenth of the budget and five seconds.
func overtime(budget time.Duration) time.Duration { return budget/10 + 3*time.Second }

// OutOfTime reports whether a context has ended because of the test's budget, and not by an interrupt.
func OutOfTime(ctx context.Context) bool { return context.Cause(ctx) == errBudget }

// Run runs parts until one fails or cuts the test short. The result is valid even after an error.
func (t Test) Run(interrupt context.Context, parts ...Part) (_ *Result, err error) {
	t.began = time.Now()
	interrupt, disputed := withDispute(interrupt)
	defer disputed.addTo(&t.Result)
	t.Result, t.announced = Result{tolerated: t.Tolerate}, map[news]bool{}
	t.Repeats, t.Expect, t.Progress = max(t.Repeats, 1), cmp.Or[Expectation](t.Expect, Gate{}), cmp.Or[Progress](t.Progress, unfollowed{})
	if t.Out, err = filepath.Abs(t.Out); err != nil {
		return &t.Result, err
	}
	if t.Cache == nil {
		t.Cache = servers.NewCache()
		defer t.Cache.Close()
	}
	ctx, cancel := context.WithCancelCause(interrupt)
	defer cancel(nil)
	if t.until, t.enforce = (time.Time{}), func() {}; t.Budget > 0 {
		t.until = time.Now().Add(t.Budget)
		t.enforce = sync.OnceFunc(func() { time.AfterFunc(time.Until(t.until)+overtime(t.Budget), func() { cancel(errBudget) }) })
	}
	if !t.Lenient {
		t.enforce()
	}
	for _, part := range parts {
		if err = part(ctx, &t); err != nil || t.Result.Cut || interrupt.Err() != nil {
			break
		}
	}
	return &t.Result, err
}

// Began returns when Run was called.
func (t *Test) Began() time.Time { return t.began }

// Left returns what is left of the budget, as a value for Rules.Time: 0 only if there is no budget.
func (t *Test) Left() time.Duration {
	if t.until.IsZero() {
		return 0
	}
	return max(1, time.Until(t.until))
}

// DefaultParallel returns how many runs keep this machine busy. A run mostly waits for leases to end.
func DefaultParallel() int { return 2 * runtime.GOMAXPROCS(0) }

func (t *Test) room() int { return cmp.Or(t.Crowd, DefaultParallel()) }

// Patience returns Patiently if the test is patient, and otherwise no retries.
func (t *Test) Patience() []Retry {
	if !t.Patient {
		return nil
	}
	return Patiently
}

// Options returns the options for a run of a case.
func (t *Test) Options(c Case) run.Options {
	o := run.Options{Spec: c.Spec, Player: c.Player, Repeat: c.Repeat + 1, Cache: t.Cache, Out: t.Out, Serve: t.Serve, GoOnUnsaved: t.GoOnUnsaved}
	if t.Command != nil {
		o.Replay = t.Command(c)
	}
	return o
}

// Play plays a trial's case on new servers and clients, in real or in virtual time.
func (t *Test) Play(ctx context.Context, trial *Trial) (*run.Played, error) {
	o := t.Options(trial.Case)
	o.NoMessages = !trial.complete
	if _, none := trial.progress.(unfollowed); !none {
		o.Watch = trial.progress.Observe
	}
	return run.Play(ctx, trial.Scenario, o)
}

func (t *Test) tolerates(s reports.Status) bool { return slices.Contains(t.Tolerate, s) }

func (t *Test) judge(c Case, r *reports.Run) Judgement {
	j := t.Expect.Judge(c, r)
	j.OK = j.OK || t.tolerates(r.Status)
	return j
}

// news is what is announced only once.
type news struct {
	caseID
	group string
}

func newsOf(t *Trial) news { return news{caseOf(t.Run), t.group()} }

// Announce tells the user of a failure that is not confirmed yet, once for each group.
func (t *Test) Announce(trial *Trial) {
	if id := newsOf(trial); trial.hasVerdict() && !t.announced[id] && t.OnNews != nil {
		t.announced[id] = true
		t.OnNews(fmt.Sprintf("seen: %s: %s (%s); trying to confirm it", trial.Run.Title(), trial.Run.Status, trial.Run.Outline()))
	}
}

func (t *Test) tell(line string) {
	if t.OnNews != nil {
		t.OnNews(line)
	}
}

// withdraw takes back what Announce has said.
func (t *Test) withdraw(trial *Trial, again reports.Rate) {
	if id := newsOf(trial); t.announced[id] {
		delete(t.announced, id)
		t.OnNews(fmt.Sprintf("not confirmed: %s (%s): it returned in %s", trial.Run.Title(), trial.Run.Outline(), again))
	}
}

// Progress shows what a test is doing.
type Progress interface {
	// Begin announces a search: its number of cases or 0, when its time is over or zero, and whether it
	// reports each run.
	Begin(cases int, until time.Time, eachRun bool)
	// Follow is called when a run begins. place is the number of its case, from 1, or 0.
	Follow(c Case, place int) Follower
	// Shrunk is called with each smaller case that still fails.
	Shrunk(Case)
}

// Follower shows a run while it is in progress.
type Follower interface {
	// Observe is called with every event of the history, from any goroutine; see run.Options.Watch.
	Observe(history.Event)
	// Leave is called instead of End if the run does not count.
	Leave(outcome string)
	// End is called when the run has ended. failed means that its result was not expected,
	// unproved that it proves nothing.
	End(outcome string, failed, unproved bool)
}

// unfollowed is the Progress and the Follower that show nothing.
type unfollowed struct{}

func (unfollowed) Begin(int, time.Time, bool) {}
func (unfollowed) Follow(Case, int) Follower  { return unfollowed{} }
func (unfollowed) Shrunk(Case)                {}
func (unfollowed) Observe(history.Event)      {}
func (unfollowed) Leave(string)               {}
func (unfollowed) End(string, bool, bool)     {}
