package execute

import (
	"context"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// serialRunner makes the runs of a service or a job in which nothing overlaps.
type serialRunner struct {
	env      *env
	launcher *launcher
	backlog  *backlog
	client   *client
	restorer *restorer
}

// sequence is a serial run to be made.
type sequence struct {
	first string // the copy that gets the first request; A and B then alternate
	order []int  // the indexes of the requests
}

// run restores the data before each sequence, and returns the state after each request.
func (r *serialRunner) run(ctx context.Context, sequences ...sequence) (all []learn.Run, _ error) {
	for _, s := range sequences {
		if err := r.restorer.restore(ctx); err != nil {
			return nil, err
		}
		runs, err := r.send(ctx, s)
		if err != nil {
			return nil, err
		}
		all = append(all, runs...)
	}
	return all, nil
}

// send sends the requests of s without restoring the data, and returns the state after each request.
func (r *serialRunner) send(ctx context.Context, s sequence) (runs []learn.Run, _ error) {
	e := r.env
	var attempts []*attempt
	to := s.first
	for _, i := range s.order {
		// End the leases first. An unreleased lock would refuse this request, and the model would learn that as correct.
		if err := e.endLeases(ctx); err != nil {
			return nil, err
		}
		x, err := r.client.ask(ctx, i, to)
		if err != nil {
			return nil, err
		}
		attempts = append(attempts, x)
		if err := e.rules.checkSerial(e, x, len(attempts)); err != nil {
			return nil, err
		}
		run, err := e.snapshot(ctx, attempts...)
		if err != nil {
			return nil, err
		}
		runs = append(runs, run)
		to = r.copyAfter(to)
	}
	return runs, nil
}

func (r *serialRunner) copyAfter(name string) string {
	switch {
	case r.env.model.Memory.Fresh: // the copies remember their requests, so a single copy is the specification
		return name
	case name == a || !r.env.copies.Runs(a):
		return b
	}
	return a
}

// sendOne sends request i without restoring the data.
func (r *serialRunner) sendOne(ctx context.Context, i int, to string) (learn.Run, error) {
	runs, err := r.send(ctx, sequence{first: to, order: []int{i}})
	if err != nil {
		return learn.Run{}, err
	}
	return runs[0], nil
}

// alone restores the data, and sends request i to A.
func (r *serialRunner) alone(ctx context.Context, i int) (learn.Run, error) {
	if err := r.restorer.restore(ctx); err != nil {
		return learn.Run{}, err
	}
	return r.sendOne(ctx, i, a)
}

// repeat makes a sequence again, and returns an error unless it ends as the model expects.
func (r *serialRunner) repeat(ctx context.Context, first string, order ...int) error {
	runs, err := r.run(ctx, sequence{first: first, order: order})
	if err != nil {
		return err
	}
	for _, run := range runs {
		if err := r.env.learn(ctx, learn.Repeat{Run: run}); err != nil {
			return err
		}
	}
	return nil
}

// reset starts the copies of a service that have ended, and restores the data.
func (r *serialRunner) reset(ctx context.Context) error {
	for _, name := range r.env.copies.Names() {
		if r.env.copies.Runs(name) {
			continue
		}
		if err := r.env.copies.Stop(name); err != nil { // its children may still hold locks
			return err
		}
		if err := r.restart(ctx, name); err != nil {
			return err
		}
		if err := r.warm(ctx, name); err != nil {
			return err
		}
	}
	return r.restorer.restore(ctx)
}

// restart replaces a copy. Whatever the copy writes while it starts becomes part of the initial data.
func (r *serialRunner) restart(ctx context.Context, name string) error {
	if err := r.restorer.restore(ctx); err != nil {
		return err
	}
	if err := r.launcher.launch(ctx, name); err != nil {
		return err
	}
	return r.env.data.Mark(ctx)
}

// warm sends each request to a new copy of a service, so that the copy fills its pools and loads its scripts.
func (r *serialRunner) warm(ctx context.Context, name string) error {
	for i, one := range r.env.sender.List() {
		if err := r.restorer.restore(ctx); err != nil {
			return err
		}
		if servicelog.IsCompanion(name) || r.restorer.replacesCopies {
			continue
		}
		if _, err := r.client.sendFirst(ctx, i, one, name); err != nil {
			return err
		}
	}
	r.env.inspector.Scan(name)
	return nil
}

// failsAfterRestore returns the error for a request that succeeded at first, and now fails in the same data.
func failsAfterRestore(e *env, x *attempt) error {
	title := e.model.Requests[x.Index].Title
	return e.model.Disagree(fmt.Sprintf("%s succeeded at first, and after the data was restored it gets %s", title, e.describe(x)))
}
