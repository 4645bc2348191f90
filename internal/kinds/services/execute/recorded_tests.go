package execute

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/processes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// This file runs the tests of an application, and learns its routes from them.

func (r *recordedRequests) start(ctx context.Context) (*Application, error) {
	e := r.env
	if err := inOrder(ctx, r.timers.watchAtFirst, r.record); err != nil {
		return nil, err
	}
	e.tests.Ended = time.Now()
	r.timers.excuseLateWork()
	if err := r.tools.launcher.revive(ctx); err != nil {
		return nil, err
	}
	e.report(r.app.Recording)
	catalog := routes.New(r.app.Recording.Exchanges, e.secrets.HideTitle)
	e.checkpoints.GeneralizeKeys(catalog.Generalize)
	e.traffic.Generalize(catalog.Generalize)
	if err := cmp.Or(e.advanceSequences(ctx), e.network.CheckProxied(a)); err != nil {
		return nil, err
	}
	r.app.Catalog = catalog
	r.survey(ctx)
	return &r.app, nil
}

// record runs the tests, or waits for the user's clicks.
func (r *recordedRequests) record(ctx context.Context) error {
	e := r.env
	target := recordedService{env: e, timers: r.timers, addressOfA: e.network.Address(a)}
	rec := &recorder.Recorder{Service: target, Traffic: e.traffic, Data: e.checkpoints}
	var failure string
	count, err := rec.Record(ctx, e.testProxy, func(ctx context.Context) (err error) {
		e.tests.Began = time.Now()
		failure, err = runTests(ctx, e)
		return err
	})
	if err != nil {
		return err
	}
	if p := e.inspector.Process(a); p != nil && !e.copies.Runs(a) {
		// Servers such as gunicorn open their port before they load the application. B gets no requests, so the tests cannot have ended B.
		if count == 0 || !e.copies.Runs(b) {
			return e.inspector.WithLog(errors.New("replica A opened its port, but then ended by itself"), a)
		}
		failure = strings.TrimPrefix(failure+"; replica A had ended: "+p.Said.LastWords(), "; ")
	}
	failure = e.hideOutput(failure)
	if count == 0 {
		return nothingRecorded(e, failure)
	}
	if failure != "" {
		failure = e.inspector.ReviewTests(failure)
	}
	if err := r.finishRecording(ctx, rec); err != nil {
		return err
	}
	r.app.Recording, r.points = rec.Result()
	r.app.Recording.Failure = failure
	r.app.Recording.Note = e.hideOutput(e.inspector.TestsNote())
	r.app.Recording.Tables, _ = e.database.Tables(ctx) // without them, only values and names show foreign keys
	r.busy = r.app.Recording.Companions()
	return nil
}

// finishRecording waits for the work that follows the last answers. If the copies go on after that, it looks for their timers.
func (r *recordedRequests) finishRecording(ctx context.Context, rec *recorder.Recorder) error {
	e := r.env
	ended := e.traffic.Now()
	sleep.For(ctx, e.config.Lingering())
	mayHaveTimers := r.timers.idle.Calls != nil || r.tools.backlog.hasWorkedSince(ended+int64(lateWork))
	if err := rec.Finish(ctx); err != nil || !mayHaveTimers {
		return err
	}
	return r.timers.watchIdle(ctx, 2*e.config.Lingering())
}

func runTests(ctx context.Context, e *env) (failure string, err error) {
	if !e.config.Browse {
		return e.shell.RunTests(ctx)
	}
	e.tell("Open " + e.testProxy.URL() + ", and use the application. Then press Enter here.")
	pressed := make(chan struct{})
	go func() {
		_, _ = bufio.NewReader(os.Stdin).ReadString('\n') // the end of the input counts as Enter
		close(pressed)
	}()
	select {
	case <-pressed:
	case <-ctx.Done():
	}
	return "", e.testProxy.Close() // a page that stays open must not disturb the stories
}

func nothingRecorded(e *env, failure string) error {
	if e.config.Browse {
		return fmt.Errorf("nothing was sent to %s: open that address, use the application, and only then press Enter", e.testProxy.URL())
	}
	advice := fmt.Sprintf("Let them read the service's address from the variable BASE_URL, or pass it in their command as {%s}. "+
		"If they have a fixed port on localhost, name it with --base-port. They must not start the service themselves. "+
		"If they call it in their own process, they need a shim: run lockcheck init with spring, django, express, flask (for WSGI) or fastapi (for ASGI)", program.BaseURL)
	if note := e.hideOutput(e.inspector.TestsNote()); note != "" { // the tests have a shim already
		advice = "They report: " + note + ". tests.log has the details. Write a test that the shim can send, or name a request with --request"
	}
	if failure == "" {
		return errors.New("the tests passed, but sent no request to lockcheck. " + advice)
	}
	return e.inspector.WithLog(fmt.Errorf("the tests failed (%s), but sent no request to lockcheck. %s", failure, advice), processes.TestsLog)
}

// recordedService implements recorder.Service.
type recordedService struct {
	env        *env
	timers     *timerWatch
	addressOfA string
}

// Address returns A's address during the tests. During a story, a copy that calls its own base URL reaches itself.
func (s recordedService) Address() string { return cmp.Or(s.env.sender.LatestAddress(), s.addressOfA) }

func (s recordedService) HideCredentials(credentials []string) {
	s.env.secrets.AddRecordedSecrets(credentials)
}

// AwaitQuiet gives up on a request that only sleeps. Such a request may be a stream of events, or may wait for the next request.
func (s recordedService) AwaitQuiet(ctx context.Context, answered func() bool) {
	const (
		patience = 10 * moment
		limit    = 10 * time.Second
	)
	e := s.env
	e.watch.Await(ctx, limit, func() bool {
		activity := e.traffic.Activity(a, 0)
		isDone := answered() && activity.Open == 0
		return isDone || (e.watch.Since(activity.Last) > patience && !e.copies.Runnable(a))
	})
	s.awaitQueuedWork(ctx)
}

// awaitQueuedWork keeps the previous request's items out of the saved data. Their work would otherwise run after each restore.
func (s recordedService) awaitQueuedWork(ctx context.Context) {
	e := s.env
	run := learn.Run{Calls: e.traffic.Calls(true)}
	interval := e.model.Timers.PollInterval(run)
	isPolled := 0 < interval && interval <= e.config.Lingering()
	if isPolled {
		s.timers.awaitPolls(ctx, run, e.config.Lingering())
	}
	mayQueue := func(c *servicelog.Call) bool { return c.Role == servicelog.Writes || c.Protocol == "" }
	if isPolled || (len(e.companions()) > 0 && slices.ContainsFunc(e.calls(), mayQueue)) {
		e.watch.Settle(ctx, 3*moment)
	}
}

// survey sends the recorded requests again, to find out which writes each request really causes.
func (r *recordedRequests) survey(ctx context.Context) {
	e := r.env
	awaitEarlierWork := sync.OnceFunc(func() { e.watch.Settle(ctx, e.config.Lingering()) })
	views, err := e.database.Views(ctx)
	if err != nil {
		e.noteUntested("races through views: " + err.Error())
	}
	r.app.FindCandidates(e.config, func(recorded *routes.Request, silence time.Duration) routes.Replay {
		if silence > 0 { // the replays without a silence have not waited for their late work
			awaitEarlierWork()
		}
		replay := r.replayWithRemedies(ctx, recorded, silence)
		replay.Views = views.Only(replay.Calls.Objects())
		e.report(Replayed{Index: recorded.Index, Replay: replay})
		return replay
	})
}

// replayWithRemedies replays a request. If the status differs from the recorded one, it tries again without leftover
// tables, and then with the schema that the request created during the tests.
// It ignores errors: the round that races the request reports them.
func (r *recordedRequests) replayWithRemedies(ctx context.Context, recorded *routes.Request, silence time.Duration) routes.Replay {
	data := r.env.checkpoints
	replay, _ := r.replay(ctx, recorded, silence)
	if replay.Status != recorded.Status && data.DropLeftovers() { // a CREATE TABLE fails if the table is left over
		replay, _ = r.replay(ctx, recorded, silence)
	}
	if replay.Status == recorded.Status {
		return replay
	}
	// A service that creates a schema on first use does not create it again.
	after := r.points[recorded.Index+1]
	if created, _ := data.Backdate(ctx, after, true); !created {
		return replay
	}
	if again, _ := r.replay(ctx, recorded, silence); again.Status == recorded.Status {
		return again
	}
	_, _ = data.Backdate(ctx, after, false)
	return replay
}

// replay restores the data from before a recorded request, and sends that request again.
// After an error, the result has the calls so far but no status, so that the survey does not take the request for a read.
func (r *recordedRequests) replay(ctx context.Context, recorded *routes.Request, silence time.Duration) (routes.Replay, error) {
	e := r.env
	if err := r.enter(ctx, fixture{requests: []*routes.Request{recorded}, data: r.points[recorded.Index]}); err != nil {
		return routes.Replay{}, err
	}
	x, err := r.tools.client.ask(ctx, 0, a)
	if err == nil {
		err = r.timers.awaitUnknownWork(ctx, max(3*moment, silence))
	}
	replay := routes.Replay{Calls: e.calls(), Answered: x.Answered}
	if err != nil {
		return replay, err
	}
	changes, err := e.changes(ctx)
	if err != nil {
		return replay, err
	}
	replay.Status = x.Reply.Code
	return r.app.FilterReplay(e.model, replay, changes), nil
}
