package execute

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

const (
	a = learn.First
	b = learn.Second

	moment   = learn.Moment
	lateWork = learn.LateWork
	second   = learn.LongSecond
)

// env is what all parts of the executor need: the owners, the traffic and the model.
type env struct {
	owners
	config    *program.Config
	setting   Setting
	rules     kindRules
	traffic   *traffic.Traffic
	watch     *watch.Watcher
	model     *learn.Model
	oracle    *oracle.Oracle
	testProxy *httpproxy.Proxy // nil unless the requests are recorded

	facts      learn.Copies // collected for completeModel
	tests      Period
	tainted    bool                   // the servers have state that no restore removes, so the next story needs new servers
	onSnapshot func(servicelog.Calls) // gets the calls of each snapshot; may be nil
}

func newEnv(setting Setting, o owners) *env {
	e := &env{owners: o, config: setting.Config, setting: setting, rules: rulesOf(setting.Config)}
	e.model = learn.New(e.config, o.secrets.Hide)
	e.oracle = oracle.New(e.model)
	e.traffic = traffic.New([]string{a, b}, o.secrets.Hide, e.model.WithRole)
	e.traffic.FollowQueues(e.model.Backlog.Queues())
	e.watch = &watch.Watcher{Traffic: e.traffic, Copies: o.copies, Waits: o.database.Waits}
	return e
}

// inOrder runs steps until one of them fails or ctx ends.
func inOrder(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (e *env) tell(line string) {
	if e.setting.Tell == nil {
		fmt.Fprintln(os.Stderr, line)
	} else {
		e.setting.Tell(line)
	}
}

func (e *env) tried() {
	if e.setting.Tried != nil {
		e.setting.Tried()
	}
}

func (e *env) report(event any) {
	if e.setting.Observe != nil {
		e.setting.Observe(event)
	}
}

// learn passes observations to the model. After an interrupt it passes none, because a wait may have been cut short.
func (e *env) learn(ctx context.Context, observations ...learn.Observation) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	for _, o := range observations {
		e.report(o)
		err := e.model.Learn(o)
		e.traffic.FollowQueues(e.model.Backlog.Queues())
		if err != nil {
			return modelError{cause: err}
		}
	}
	return nil
}

// learnServers tells the model which servers the copies could reach.
func (e *env) learnServers(ctx context.Context) error {
	return e.learn(ctx, e.network.Servers(e.model.Steps()))
}

// completeModel gives the model its last observation. busy names companions that have worked for other requests than the model's.
func (e *env) completeModel(ctx context.Context, busy ...string) error {
	calls := e.model.Steps()
	for _, name := range e.companions() {
		if len(calls.Of(name)) > 0 || slices.Contains(busy, name) {
			e.noteUntested(fmt.Sprintf("faults in %s, which only had its calls delayed: test it by itself, as a worker or a service", name))
		} else {
			e.noteUntested(fmt.Sprintf("the service %s, which did no work for these requests. "+
				"If its work comes more than %v later, raise --linger", name, e.config.Lingering()))
		}
	}
	if e.model.Backlog.HasTimer(b) && !e.model.Backlog.HasTimer(a) {
		e.noteUntested("the timer that ran only in replica B, because stories delay that of A: let it run in both replicas, soon after their start")
	}
	tables, _ := e.database.Tables(ctx) // only the advice on repairs needs the tables, so an error must not end the test
	ofProcesses := e.inspector.Facts()
	facts := e.facts
	facts.Tables = tables.Only(calls.Objects())
	facts.LocksSessions = e.traffic.LocksSessions()
	facts.Unread = ofProcesses.Unread
	facts.Absent = ofProcesses.Absent
	facts.Untested = slices.Concat(ofProcesses.Untested, facts.Untested)
	return e.learn(ctx, facts)
}

// noteUntested adds a line to the report's section "Not tested".
func (e *env) noteUntested(line string) {
	if !slices.Contains(e.facts.Untested, line) {
		e.facts.Untested = append(e.facts.Untested, line)
	}
}

func (e *env) companions() []string { return e.copies.Names()[2:] }

func (e *env) startsQuickly() bool { return e.facts.Start < learn.SlowStart }

// admitAll lets all copies do queued work, until the next request.
func (e *env) admitAll() { e.traffic.Admit(e.copies.Names()...) }

// releaseAll ends the holds of all copies.
func (e *env) releaseAll() {
	for _, name := range e.copies.Names() {
		e.traffic.Release(name)
	}
}

// resetHeld ends the connections on which a copy has held calls. Those calls never reach their servers.
func (e *env) resetHeld(name string) (err error) {
	for _, c := range e.traffic.Held(name) {
		err = errors.Join(err, e.traffic.Reset(c))
	}
	return err
}

// awaitIdle waits until all processes of a copy sleep.
func (e *env) awaitIdle(ctx context.Context, name string, limit time.Duration) {
	e.inspector.Scan(name)
	e.watch.AwaitIdle(ctx, name, limit)
}

// beginRun forgets the traffic and the outside calls so far.
func (e *env) beginRun() {
	e.api.Forget()
	e.traffic.Begin()
}

// calls returns the calls of the current run with their roles, and without the background.
func (e *env) calls() servicelog.Calls { return e.model.Interpret(e.traffic.Calls(false)) }

func sentSince(calls servicelog.Calls, since int64) servicelog.Calls {
	return calls.Where(func(c *servicelog.Call) bool { return c.Sent >= since })
}

func (e *env) changes(ctx context.Context) (normalize.Changes, error) {
	state, err := e.data.State(ctx)
	return state.Changes, err
}

// lease returns the longest lease in the current data.
func (e *env) lease(ctx context.Context) (normalize.Lease, error) {
	state, err := e.data.State(ctx)
	return e.model.Filter.Lease(state), err
}

// snapshot returns what has happened since the last restore. The attempts must have ended.
func (e *env) snapshot(ctx context.Context, attempts ...*attempt) (learn.Run, error) {
	state, err := e.data.State(ctx)
	run := learn.Run{Requests: requestsOf(attempts), State: state, Calls: e.traffic.Calls(true)}
	if e.onSnapshot != nil {
		e.onSnapshot(run.Calls)
	}
	return run, err
}

func (e *env) track(ctx context.Context) error { return e.data.Track(ctx, contents.Open) }

// checkTracking compares the tracked changes with all data, and tracks whatever was missed from now on.
func (e *env) checkTracking(ctx context.Context) error {
	_, err := e.data.Prove(ctx)
	return err
}

// advanceSequences lets each sequence skip numbers. The model then sees which values are generated.
func (e *env) advanceSequences(ctx context.Context) error { return e.database.Advance(ctx) }

// endLeases removes the locks that would expire.
func (e *env) endLeases(ctx context.Context) error { return e.data.Undo(ctx, e.model.Filter.Expiring) }

func (e *env) readsAllServers() bool {
	return !slices.ContainsFunc(e.network.Endpoints(), func(server backends.Endpoint) bool { return !contents.Known(server) })
}

// runOrFail runs the script of a flag, and returns an error unless the script succeeds.
func (e *env) runOrFail(ctx context.Context, flag, script string) error {
	failure, err := e.shell.Run(ctx, flag, script)
	if failure != "" {
		return fmt.Errorf("--%s failed: %s", flag, failure)
	}
	return err
}

func (e *env) load(ctx context.Context) error { return e.runOrFail(ctx, "load", e.config.Load) }

func (e *env) runInvariant(ctx context.Context) (failure string, err error) {
	return e.shell.Run(ctx, "invariant", e.config.Invariant)
}

// requireInvariant returns an error if the invariant fails after undisturbed work. The text work describes that work.
func (e *env) requireInvariant(ctx context.Context, work string) error {
	failure, err := e.runInvariant(ctx)
	if failure != "" {
		return fmt.Errorf("the invariant fails after %s, so it says nothing about the lock: %s", work, failure)
	}
	return err
}

// hideOutput masks the known secrets in a program's output, and all fields that look like secrets.
func (e *env) hideOutput(text string) string { return secret.HideFields(e.secrets.Hide(text)) }
