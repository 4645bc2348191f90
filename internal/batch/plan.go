// Package batch makes many runs: it chooses them, schedules them, repeats them, and judges
// them together.
package batch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/reports"
)

// Plan says how to run cases.
type Plan struct {
	Cases      []Case
	Next       func() (Case, bool)      // if not nil, it replaces Cases: each case runs once, until it returns false; not called concurrently
	Repeat     int                      // runs of each case, at least 1
	Budget     time.Duration            // if not 0, cases are repeated until this time is over, instead of Repeat times
	Patient    bool                     // a run is repeated with a longer lease if the machine may have been too slow for it
	SameSeed   bool                     // all runs of a case have its seed; otherwise each repeat adds 1
	Parallel   int                      // runs at a time; 0 means as many as keep this machine busy
	FailFast   bool                     // no further run begins after an unexpected result
	Out        string                   // parent of the runs' folders
	Keep       []reports.Status         // statuses of the runs that keep their folders; nil means all
	Serve      stage.Serve              // the client in virtual time; nil means the backend's own
	NoMessages bool                     // see run.Options
	Cache      *servers.Cache           // shared by plans; nil means one for this plan
	Expect     Expectation              // required
	Command    func(c Case) string      // returns the command that repeats a run; c has the seed of that run; may be nil
	Follow     func(Case, int) Follower // called when a run begins, with the run's number in the plan, from 1; may be nil

	GoOnUnsaved bool // see run.Options
}

// DefaultParallel returns how many runs keep this machine busy. A run mostly waits for leases to end.
func DefaultParallel() int { return 2 * runtime.GOMAXPROCS(0) }

// Follower shows a run while it is in progress.
type Follower interface {
	// Observe is called with every event of the history; see run.Options.Watch.
	Observe(history.Event)
	// Leave is called instead of End if the run does not count because it is repeated.
	Leave(outcome string)
	// End is called when the run has ended. failed means that its result was not expected,
	// unproved that it proves nothing.
	End(outcome string, failed, unproved bool)
}

// Outcome is what Run returns in addition to the runs that it passes to done.
type Outcome struct {
	Cut      bool           // FailFast prevented some runs
	Repeated []*reports.Run // runs that other runs may have disturbed; each was replaced by a run made alone
	TooSlow  []*reports.Run // runs that the machine was too slow for; each was replaced by a run with a longer lease
}

// Run makes the runs of the plan. It calls done for each run, one at a time and in the
// order of the plan, and drops the run's history afterwards. No run begins after ctx ends.
// If other runs may have disturbed a run, Run repeats it alone. The error joins the reasons
// why runs could not be made.
func (p Plan) Run(ctx context.Context, done func(Case, *reports.Run, Judgement)) (Outcome, error) {
	var outcome Outcome
	p.Parallel = cmp.Or(p.Parallel, DefaultParallel())
	var err error
	if p.Out, err = filepath.Abs(p.Out); err != nil {
		return outcome, err
	}
	if p.Cache == nil {
		p.Cache = servers.NewCache()
		defer p.Cache.Close()
	}
	w := &work{Plan: p, queue: newQueue(p.Cases, p.Repeat, p.Budget)}
	w.queue.generate = p.Next
	ended := make(chan finished)
	var workers sync.WaitGroup
	for range p.Parallel {
		workers.Go(func() {
			for ctx.Err() == nil {
				j, ok := w.queue.take()
				if !ok {
					return
				}
				ended <- w.do(ctx, j)
			}
		})
	}
	go func() { workers.Wait(); close(ended) }()
	var errs []error
	early := map[int]finished{}
	next := 0
	for f := range ended {
		errs = append(errs, f.err)
		early[f.place] = f
		for ; ; next++ {
			f, ok := early[next]
			if !ok {
				break
			}
			delete(early, next)
			if f.replaced != nil {
				f.replaced.History = nil
				outcome.Repeated = append(outcome.Repeated, f.replaced)
			}
			if f.tooSlow != nil {
				f.tooSlow.History = nil
				outcome.TooSlow = append(outcome.TooSlow, f.tooSlow)
			}
			if f.run != nil {
				done(f.Case, f.run, f.Judgement)
				f.run.History = nil // there may be thousands of runs
			}
		}
	}
	outcome.Cut = w.queue.cut()
	return outcome, errors.Join(errs...)
}

// work makes the runs of a plan. Its methods may be called concurrently.
type work struct {
	Plan
	queue   *queue
	company company
}

// finished is a run that has ended or could not be made.
type finished struct {
	job
	Judgement
	run      *reports.Run // nil if there was no time left to begin it
	replaced *reports.Run // the first attempt, made at the same time as other runs, if the run was repeated alone
	tooSlow  *reports.Run // the first attempt, if the run was repeated with a longer lease
	err      error
}

// do makes a run as soon as it may begin.
func (w *work) do(ctx context.Context, j job) finished {
	// The duration includes the wait for other runs, because that uses up the budget too.
	defer func(begun time.Time) { w.queue.recordDuration(j, time.Since(begun)) }(time.Now())
	f := finished{job: j}
	realTime := j.Spec.Runtime != run.VirtualRuntime // runs in virtual time cannot disturb each other
	alone := realTime && j.Scenario.Alone || w.Parallel == 1
	for {
		leave := w.company.enter(alone)
		if ctx.Err() != nil {
			leave()
			f.run, f.replaced = f.replaced, nil
			return f
		}
		var follower Follower = unfollowed{}
		if w.Follow != nil {
			follower = w.Follow(j.Case, j.place+1)
		}
		r, tooSlow, err := w.makePatiently(ctx, j, follower.Observe)
		leave()
		if err != nil {
			w.queue.stop()
			follower.End("failed: "+err.Error(), false, true)
			f.err = err
			return f
		}
		f.run, f.tooSlow, f.Judgement = r, tooSlow, w.Expect.Judge(j.Case, r)
		if realTime && !alone && !f.OK && f.Doubtful && ctx.Err() == nil {
			follower.Leave(f.Word + " while other runs were in progress: it is repeated alone")
			f.replaced, alone = r, true
			continue
		}
		if w.FailFast && !f.OK || r.Unusable {
			w.queue.stop()
		}
		proved := r.Status.Conclusive()
		follower.End(fmt.Sprintf("%s in %v", f.Word, r.Duration.Round(time.Millisecond)), proved && !f.OK, !proved)
		return f
	}
}

// make makes one run.
func (w *work) make(ctx context.Context, j job, watch func(history.Event)) (*reports.Run, error) {
	c := j.Case
	if !w.SameSeed {
		c.Spec.Seed += int64(j.repeat)
	}
	o := run.Options{Spec: c.Spec, Repeat: j.repeat + 1, Cache: w.Cache, Out: w.Out, Watch: watch, Keep: w.Keep, Serve: w.Serve, NoMessages: w.NoMessages, GoOnUnsaved: w.GoOnUnsaved}
	if w.Command != nil {
		o.Replay = w.Command(c)
	}
	return run.Run(ctx, c.Scenario, o)
}

// unfollowed is the Follower of runs that nobody follows.
type unfollowed struct{}

func (unfollowed) Observe(history.Event)  {}
func (unfollowed) Leave(string)           {}
func (unfollowed) End(string, bool, bool) {}
