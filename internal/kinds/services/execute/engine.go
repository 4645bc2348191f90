package execute

import (
	"cmp"
	"context"
	"errors"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// engine takes each story through its steps.
type engine struct {
	env      *env
	tools    *tools
	driver   driver
	modeller modeller
	open     func(context.Context) error // prepares the owners

	started   bool
	modelLost bool
	traces    map[callOrigin]string  // see locator.outputOf
	tracers   map[string]tracerState // by sender
}

// tools has the parts that all drivers share. Each part uses only those above it.
type tools struct {
	launcher *launcher
	backlog  *backlog
	client   *client
	restorer *restorer
	serial   *serialRunner
	recorded *recordedRequests // nil unless the requests come from a recording

	// hopeless has the hangs and leftovers from which the program has failed to recover. Later stories wait less for them.
	hopeless map[string]bool
}

func newEngine(e *env, open func(context.Context) error) *engine {
	t := &tools{hopeless: map[string]bool{}}
	t.launcher = &launcher{env: e, used: map[string]bool{}}
	t.backlog = &backlog{env: e}
	t.client = &client{env: e, launcher: t.launcher, backlog: t.backlog}
	t.restorer = &restorer{env: e, launcher: t.launcher, backlog: t.backlog}
	t.serial = &serialRunner{env: e, launcher: t.launcher, backlog: t.backlog, client: t.client, restorer: t.restorer}
	n := &engine{env: e, tools: t, open: open, traces: map[callOrigin]string{}, tracers: map[string]tracerState{}}
	n.driver, n.modeller = e.rules.newDriver(e, t)
	return n
}

// canPlay reports whether another story can follow. An application keeps even tainted servers, because only they have its recorded data.
func (n *engine) canPlay() bool { return !n.modelLost && (!n.env.tainted || n.env.rules.recorded) }

// play plays a story, and appends its judgement to events.
func (n *engine) play(ctx context.Context, events *history.Recorder, pace Pace, moves []scenarios.Move) Result {
	round, rest := move.CutCandidate(moves)
	s := newStory(n.env, n.tools, pace, rest)
	app, err := n.start(ctx)
	if err == nil {
		err = n.begin(ctx, round, s)
	}
	record.Note(events, history.Event{F: servicelog.BeginEvent})
	if err == nil {
		err = n.run(ctx, s)
	}
	if len(s.attempts) > 0 {
		err = n.judge(ctx, events, moves, &s.observed, err)
	} else {
		err = n.settleFailure(ctx, err)
		n.reportStory(moves, nil, err)
	}
	result := n.resultWith(err)
	result.Application = app
	return result
}

// resultWith returns a Result with the current model and with failure, which may be nil.
func (n *engine) resultWith(failure error) Result {
	result := Result{Knowledge: n.env.model.Knowledge, Notes: n.env.model.Notes(), Failure: n.hideSecrets(failure), Tests: n.env.tests}
	if n.modelLost {
		result.NoModel = result.Failure
	}
	return result
}

// start makes the model before the first story. Later calls do nothing.
func (n *engine) start(ctx context.Context) (app *Application, err error) {
	if n.started {
		return nil, nil
	}
	n.started = true
	e := n.env
	if err = n.open(ctx); err == nil {
		app, err = n.modeller.start(ctx)
	}
	err = cmp.Or(e.api.Trouble(), context.Cause(ctx), err) // a mock that cannot be reached explains any other failure
	if err := e.inspector.Review(err); err != nil {
		return nil, withoutModel(err)
	}
	if app != nil {
		app.Unread = e.inspector.Facts().Unread
		return app, nil
	}
	return nil, withoutModel(e.completeModel(ctx))
}

func (n *engine) begin(ctx context.Context, round string, s *story) error {
	if err := n.modeller.beforeStory(ctx, round, s.moves); err != nil {
		return err
	}
	for i, m := range s.moves { // mask a stored story's commands, so that they match the traffic's masked commands
		s.moves[i].At.Command = n.env.secrets.Hide(m.At.Command)
	}
	if err := n.driver.begin(ctx, s); err != nil {
		return err
	}
	s.faults.planOutage()
	for _, name := range n.env.copies.Names() { // an error message from an earlier story must not explain a failure in this one
		if p := n.env.inspector.Process(name); p != nil {
			p.Said.Reset()
		}
	}
	return nil
}

// run plays the moves and the ending. No hold and no request outlives it.
func (n *engine) run(ctx context.Context, s *story) error {
	err := makeMoves(ctx, n.driver, s)
	if err == nil && len(s.attempts) > 0 {
		err = n.driver.end(ctx, s)
	}
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		err = errors.Join(err, n.driver.abort(ctx, s))
	}
	if len(s.attempts) == 0 {
		return err
	}
	s.observed.Requests = requestsOf(s.attempts)
	for _, note := range n.env.api.TakeNotes() { // the first story also gets the notes from the serial runs
		s.remark(note)
	}
	return cmp.Or(err, n.env.api.Trouble())
}

// judge appends a story to events. It returns why the story has no verdict, or nil.
func (n *engine) judge(ctx context.Context, events *history.Recorder, moves []scenarios.Move, s *oracle.Story, failure error) error {
	failure = n.settleFailure(ctx, n.modeller.afterStory(ctx, s, failure))
	if failure != nil {
		s.Judged = false
		s.TriedLater = false
	}
	n.reportStory(moves, s, failure)
	judgement, doubt := n.env.oracle.Judge(s)
	judgement.Record(events)
	if n.modelLost {
		return failure
	}
	return n.modeller.afterVerdict(ctx, s, cmp.Or(failure, doubt))
}

// settleFailure sets modelLost and returns failure if the serial runs have failed.
// Otherwise it returns the cause of an interrupt, or failure if there was no interrupt.
func (n *engine) settleFailure(ctx context.Context, failure error) error {
	if isError[noModelError](failure) {
		n.modelLost = true
		return failure
	}
	return cmp.Or(context.Cause(ctx), failure)
}

func (n *engine) reportStory(moves []scenarios.Move, s *oracle.Story, failure error) {
	n.env.report(Played{Moves: moves, Story: s, Failure: n.hideSecrets(failure), ByModel: isError[modelError](failure)})
}

// hideSecrets masks an error here, because the stage does not know the secrets from --prepare or from a compose file.
func (n *engine) hideSecrets(err error) error {
	if err == nil {
		return nil
	}
	return rewordedError{text: n.env.secrets.Hide(err.Error()), cause: err}
}
