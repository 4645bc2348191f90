package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
)

// This file finds the data in which two clients' sequences compete: either gets through alone, but not after the other.

// trySequences makes the model from the first sample of c in which the second client is refused.
func (r *recordedRequests) trySequences(ctx context.Context, c candidate.Candidate, withFaults bool) error {
	var obstacle error
	var failures []string     // of the first clients
	endless := map[int]bool{} // the lengths of the sequences whose repeats were never refused
	for _, sample := range c.Samples {
		f, err := r.findContest(ctx, sample, endless)
		if err == nil {
			err = r.makeModel(ctx, f, withFaults)
		}
		if failure := new(firstFails); errors.As(err, failure) {
			failures = append(failures, string(*failure))
			continue
		}
		switch {
		case err == nil:
			r.fixtures[c.Name] = f
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, errReserved):
			return err
		case !errors.Is(err, candidate.ErrNoRace):
			obstacle = cmp.Or(obstacle, err)
		}
	}
	if c.MustBeAimed && len(failures) == len(c.Samples) {
		return candidate.NotAimed(c, "the repeated sequence got "+failures[len(failures)-1])
	}
	return cmp.Or(obstacle, candidate.ErrNoRace)
}

// firstFails is the error for a sequence that does not get through alone. It describes the answer.
type firstFails string

func (f firstFails) Error() string { return string(f) }

var errReserved = fmt.Errorf("%w, because the first check makes the second one refuse", candidate.ErrNoRace)

// findContest returns the fixture of a sample, at its last unit if there are several.
// It searches for that unit only if endless lacks the length of the sequence, and adds that length if there is none.
func (r *recordedRequests) findContest(ctx context.Context, sample candidate.Sample, endless map[int]bool) (fixture, error) {
	contest := sample.Contest
	f := r.recordedFixture(sample)
	second, err := r.sendBoth(ctx, f)
	length := len(f.requests[0].Steps)
	bothGetThrough := err == nil && second.Failure == ""
	if bothGetThrough && contest.MayRunOut && !endless[length] {
		f.data, err = r.findLastUnit(ctx, fixture{requests: f.requests[:1], data: f.data})
		endless[length] = errors.Is(err, candidate.ErrNoRace)
		if err == nil {
			second, err = r.sendBoth(ctx, f)
		}
	}
	if err != nil || !contest.IsLost(second) {
		return f, cmp.Or(err, candidate.ErrNoRace)
	}
	alone, err := r.shoot(ctx, f, 1)
	if err != nil || alone.Failure != "" {
		return f, cmp.Or(err, candidate.ErrNoRace)
	}
	second, err = r.sendBoth(ctx, fixture{requests: contest.Checks, data: f.data})
	if err == nil && second.Failure != "" {
		return f, errReserved
	}
	return f, err
}

// sendBoth sends the two requests of a fixture in turn, and returns what the second has done.
// The error is a firstFails if the first fails.
func (r *recordedRequests) sendBoth(ctx context.Context, f fixture) (candidate.Shot, error) {
	first, err := r.shoot(ctx, f, 0)
	if err != nil || first.Failure != "" {
		return candidate.Shot{}, cmp.Or[error](err, firstFails(first.Failure))
	}
	return r.sendNext(ctx, f, 1)
}
