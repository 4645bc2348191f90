package player

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage/tracker"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	// workloadGrace is how long clients may take to finish their operations
	// after the workload has ended and all faults are healed.
	workloadGrace = 10 * time.Second
	// workloadLimit is the time limit of a workload that should end after a number of
	// operations, in case it gets stuck.
	workloadLimit = 10 * time.Minute
	// releaseTries is how many times a client tries to release a lock if it does not know the
	// outcome. Otherwise, a client that lives on might keep the lock.
	releaseTries = 3
)

// contend lets the clients contend for locks until the workload's limit.
func (s *script) contend(ctx context.Context) error {
	w := s.Scenario.Workload
	limit := workloadLimit
	if !w.For.IsZero() {
		limit = w.For.Of(s.Lease)
	}
	working, stop := context.WithTimeout(ctx, limit)
	defer stop()
	finishing, giveUp := context.WithCancel(ctx)
	defer giveUp()

	countAgain := s.countWhenContended(ctx)
	var left atomic.Int64
	left.Store(cmp.Or(int64(w.Operations), math.MaxInt64))
	errs := make([]error, len(s.Scenario.Clients))
	var busy sync.WaitGroup
	var workers []*worker
	for i, name := range s.Scenario.Clients {
		l := &worker{
			Workload: *w, scriptClient: s.clients[name], script: s, left: &left,
			rng: rand.New(rand.NewPCG(uint64(s.Seed), uint64(1+i))),
		}
		workers = append(workers, l)
		busy.Go(func() {
			sleep.For(working, time.Duration(i)*w.Join.Of(s.Lease))
			errs[i] = l.work(working, finishing)
		})
	}
	done := make(chan struct{})
	go func() { busy.Wait(); close(done) }()
	select {
	case <-done:
	case <-working.Done():
	}
	stop()
	countAgain(ctx)
	s.nemesis.end() // frozen clients cannot finish
	timer := time.AfterFunc(w.Wait.Of(s.Lease)+workloadGrace, giveUp)
	defer timer.Stop()
	<-done
	if err := errors.Join(errs...); err != nil {
		return err
	}
	timer.Reset(2*s.Bound + workloadGrace)
	return s.takeLastTurn(finishing, workers)
}

// takeLastTurn lets the client with the fewest grants wait for the lock that it was last refused,
// now that the others are done. Without a lease, a client can keep a lock without knowing it.
// While that client takes turns, this looks like bad luck of the others.
func (s *script) takeLastTurn(ctx context.Context, workers []*worker) error {
	workers = slices.DeleteFunc(workers, func(w *worker) bool { return w.refused == "" || w.Can(client.CanLease) })
	if len(workers) == 0 || s.Bound == 0 || len(s.Scenario.Faults()) > 0 {
		return nil
	}
	w := slices.MinFunc(workers, func(a, b *worker) int { return a.turns - b.turns })
	w.Wait = scenarios.Duration{Time: s.Bound + s.Bound/4}
	answer, err := w.acquire(ctx, ctx, w.refused)
	if err == nil && answer.Type == history.OK {
		_, err = w.do(ctx, client.Request{F: history.Release, Key: w.refused})
	}
	if errors.Is(err, errStopped) {
		return nil
	}
	return err
}

// countWhenContended records the servers' counters as soon as all clients but one are
// waiting. It returns a function that records them again. Releases before the first reading
// had fewer waiters and would distort the ratio.
func (s *script) countWhenContended(ctx context.Context) (again func(context.Context)) {
	reached := make(chan struct{})
	go func() {
		defer close(reached)
		_, err := s.nemesis.await(func(t *tracker.Tracker) string {
			if len(t.Waiting) < len(s.Scenario.Clients)-1 {
				return ""
			}
			return "everybody"
		})
		if err == nil {
			s.CountServers(ctx)
		}
	}()
	return func(ctx context.Context) {
		select {
		case <-reached:
			s.CountServers(ctx)
		default: // too few clients waited at the same time, so there is no first reading
		}
	}
}

// worker is a client of a workload.
type worker struct {
	scenarios.Workload
	*scriptClient
	script *script
	rng    *rand.Rand
	left   *atomic.Int64 // sections that clients may still begin

	turns   int    // grants so far
	refused string // the lock of the last acquire that was refused
}

// errStopped means that a client cannot continue, because the run ends or because the
// client has ended.
var errStopped = errors.New("stopped")

// work runs sections until the first context ends. A section in progress may continue until
// the second context ends.
func (w *worker) work(working, finishing context.Context) error {
	for working.Err() == nil && w.left.Add(-1) >= 0 {
		err := w.section(working, finishing)
		if errors.Is(err, errStopped) {
			return nil
		}
		if err != nil {
			return err
		}
		sleep.For(working, w.vary(w.Think.Of(w.script.Lease), 0.5))
	}
	return nil
}

// section runs one section under the lock, from acquire to release.
func (w *worker) section(working, finishing context.Context) error {
	key := w.script.Scenario.Key
	if w.Keys > 1 {
		key += strconv.Itoa(1 + w.rng.IntN(w.Keys))
	}
	answer, err := w.acquire(working, finishing, key)
	if answer.Type == history.Fail {
		w.refused = key
	}
	if err != nil || answer.Type != history.OK {
		return err // refused or unknown: never work without a grant
	}
	w.turns++
	held, err := w.protected(working, finishing, key)
	if err != nil {
		return err
	}
	if !held {
		record.Note(w.script.Events, history.Event{F: history.Skip, Key: key, Error: w.Name() + " gives up: it knows that it lost the lock"})
	}
	for range releaseTries {
		answer, err = w.do(finishing, client.Request{F: history.Release, Key: key})
		if err != nil || answer.Type != history.Info {
			break
		}
	}
	return err
}

// protected does the client's work while it holds the lock. It reports whether
// the client still believes that it holds the lock.
func (w *worker) protected(working, finishing context.Context, key string) (bool, error) {
	first := history.Write
	if w.Body == "rmw" {
		first = history.Read
	}
	if held, err := w.access(finishing, first, key); !held || err != nil {
		return held, err
	}
	duration := w.vary(w.Work.Of(w.script.Lease), float64(w.Vary)/100)
	if duration == 0 && w.Body != "rmw" {
		return true, nil
	}
	end := time.Now().Add(duration)
	renew := w.Renew.Of(w.script.Lease)
	for renew > 0 && w.Can(client.CanRenew) && time.Until(end) > renew {
		sleep.For(working, renew)
		answer, err := w.do(finishing, client.Request{F: history.Renew, Key: key})
		if err != nil {
			return false, err
		}
		if answer.Type == history.Fail {
			return false, nil
		}
		if working.Err() != nil {
			break
		}
	}
	sleep.For(working, time.Until(end))
	return w.access(finishing, history.Write, key)
}

// access reads or writes the protected object. If Check is set, the client first
// checks that it still holds the lock, and gives up if not.
func (w *worker) access(ctx context.Context, f, key string) (bool, error) {
	if w.Check && w.Can(client.CanCheck) {
		answer, err := w.do(ctx, client.Request{F: history.Check, Key: key})
		if err != nil {
			return false, err
		}
		if answer.Type == history.OK && string(answer.Value) == "false" {
			return false, nil
		}
	}
	request := client.Request{F: f, Key: key}
	if f == history.Write {
		request.Value = w.newValue()
	}
	_, err := w.do(ctx, request)
	return true, err
}

// acquire waits for the lock, or retries if the client cannot wait.
func (w *worker) acquire(working, finishing context.Context, key string) (history.Event, error) {
	request := client.Request{F: history.Acquire, Key: key}
	wait := w.Wait.Of(w.script.Lease)
	if wait == 0 || w.Can(client.CanWait) {
		request.Wait = wait.Milliseconds()
		return w.do(finishing, request)
	}
	deadline := time.Now().Add(wait)
	for {
		answer, err := w.do(finishing, request)
		if err != nil || answer.Type != history.Fail || working.Err() != nil || time.Until(deadline) < tryInterval {
			return answer, err
		}
		sleep.For(working, tryInterval)
	}
}

// do lets the client do one operation. It waits for the answer without a limit, because a
// frozen client answers only when it resumes. If ctx ends, or if the client has ended,
// the error is errStopped.
func (w *worker) do(ctx context.Context, r client.Request) (history.Event, error) {
	var answer history.Event
	p, err := w.script.invoke(ctx, w.scriptClient, r)
	if err == nil {
		answer, err = p.Wait(ctx)
	}
	switch {
	case err == nil:
		return answer, nil
	case ctx.Err() != nil:
		if context.Cause(ctx) == ctx.Err() { // otherwise a server died, and the run reports that
			record.Remark(w.script.Events, w.Name()+" did not finish: "+err.Error())
		}
		return answer, errStopped
	case w.Ended(err):
		return answer, errStopped
	}
	return answer, err
}

// vary changes a duration randomly by up to the given fraction, in either direction.
func (w *worker) vary(d time.Duration, part float64) time.Duration {
	return time.Duration(float64(d) * (1 + part*(2*w.rng.Float64()-1)))
}
