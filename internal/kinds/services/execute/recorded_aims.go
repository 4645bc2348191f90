package execute

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file tries the requests that were aimed at another row, or have got other values.

// tryAims makes the model from the first sample of c whose changed request is valid.
func (r *recordedRequests) tryAims(ctx context.Context, c candidate.Candidate, withFaults bool) error {
	var misses candidate.Misses
	var obstacle error
	for _, sample := range c.Samples {
		if misses.Settles() || ctx.Err() != nil {
			break
		}
		f := r.recordedFixture(sample)
		shot, err := r.shoot(ctx, f, slices.Index(f.requests, sample.Aim.Request))
		if err != nil {
			return err
		}
		if miss := sample.Aim.Check(shot); miss != nil {
			misses.Add(sample.Aim, miss)
			continue
		}
		needless, err := r.isNeedless(ctx, f, sample.Aim, shot)
		if err != nil {
			return err
		}
		if needless {
			continue
		}
		err = r.makeModel(ctx, f, withFaults)
		if err == nil {
			r.fixtures[c.Name] = f
		}
		if err == nil || errors.Is(err, errIndependent) {
			return err
		}
		if errors.Is(err, candidate.ErrNoRace) {
			misses.Add(sample.Aim, errors.New("the requests did not repeat their work"))
		} else {
			obstacle = cmp.Or(obstacle, err)
		}
	}
	return cmp.Or(context.Cause(ctx), obstacle, misses.Err(c))
}

// isNeedless reports whether a valid rival can show nothing that a duplicate does not show.
// shot is what that rival has just done.
func (r *recordedRequests) isNeedless(ctx context.Context, f fixture, aim *candidate.Aim, shot candidate.Shot) (bool, error) {
	switch {
	case aim.IsVaried():
		both, err := r.sendNext(ctx, f, 0)
		return aim.IsOverwritten(shot.Changes, both.Changes), err
	case aim.PassesGuard:
		once, err := r.shoot(ctx, f, 0)
		if err != nil {
			return false, err
		}
		twice, err := r.sendNext(ctx, f, 0)
		return twice.DidWork(once), err
	}
	return false, nil
}

// shoot sends request i of a fixture alone.
func (r *recordedRequests) shoot(ctx context.Context, f fixture, i int) (candidate.Shot, error) {
	if err := r.enter(ctx, f); err != nil {
		return candidate.Shot{}, err
	}
	return r.sendNext(ctx, f, i)
}

// sendNext sends request i of the current fixture without restoring the data.
// The shot has the calls of that request or of its last step, and all changes since the last restore.
func (r *recordedRequests) sendNext(ctx context.Context, f fixture, i int) (candidate.Shot, error) {
	e := r.env
	try, err := r.sendAlone(ctx, i, f.requests[i])
	if err != nil {
		return candidate.Shot{}, err
	}
	x := try.attempt
	if x.Reply.Hung {
		hung := learn.Inconclusive("the changed %s got no response within %v", f.requests[i].Route, e.config.Timeout)
		return candidate.Shot{}, errors.Join(hung, e.copies.Stop(a, b))
	}
	isLeftOut := func(c contents.Change) bool { return !e.model.Filter.Counts(c) }
	shot := candidate.Shot{
		Status:  x.Reply.Code,
		Calls:   sentSince(e.model.Interpret(try.run.Calls), x.Sent+int64(x.LastStep)),
		Changes: slices.DeleteFunc(slices.Clone(try.run.Changes), isLeftOut),
	}
	if e.model.Answers.FailsAlone(x.Request) {
		shot.Failure = e.describe(x)
	}
	return shot, nil
}
