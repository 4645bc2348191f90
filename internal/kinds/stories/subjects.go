package stories

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
)

// Test is the part of a test that plays generated stories for each subject.
func Test(ctx context.Context, t *explore.Test) error { return Options{}.Test(ctx, t) }

// Test is the function Test with options. The subjects and their repeats share the budget evenly.
func (o Options) Test(ctx context.Context, t *explore.Test) error {
	searches := len(t.Subjects) * t.Repeats
	for i := range searches {
		s := &search{Options: o, test: t, subject: t.Subjects[i/t.Repeats]}
		s.subject.Seed += int64(i % t.Repeats)
		s.spec = s.subject
		if left := t.Left(); left > 0 {
			s.Within = max(1, left/time.Duration(searches-i))
		}
		if err := s.run(ctx); err != nil || ctx.Err() != nil && !explore.OutOfTime(ctx) || t.Result.Cut && t.FailFast {
			return err
		}
	}
	return nil
}
