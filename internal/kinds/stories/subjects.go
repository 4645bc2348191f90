package stories

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/run"
)

// leastForVariant is the smallest share of a time limit in which a variant can start its clients and prove something.
const leastForVariant = 10 * time.Second

// Test is the part of a test that plays generated stories for each subject.
func Test(ctx context.Context, t *explore.Test) error { return Options{}.Test(ctx, t) }

// Test is the function Test with options. The subjects that follow the usual options of a lock, and have a variant,
// are variants of that lock. The locks and their repeats share the time evenly.
func (o Options) Test(ctx context.Context, t *explore.Test) error {
	locks := locksOf(t.Subjects)
	searches := len(locks) * t.Repeats
	for i := range searches {
		subjects := slices.Clone(locks[i/t.Repeats])
		for j := range subjects {
			subjects[j].Seed += int64(i % t.Repeats)
		}
		if left := t.Left(); left > 0 {
			o.Within = max(1, left/time.Duration(searches-i))
		}
		if err := o.testLock(ctx, t, subjects[0], subjects[1:]); err != nil || isOver(ctx, t) {
			return err
		}
	}
	return nil
}

// isOver reports whether no further search may begin.
func isOver(ctx context.Context, t *explore.Test) bool {
	interrupted := ctx.Err() != nil && !explore.OutOfTime(ctx)
	return interrupted || t.Result.Cut && t.FailFast
}

// locksOf groups subjects by their lock. Each group begins with the subject that the others are variants of.
func locksOf(subjects []run.Spec) (locks [][]run.Spec) {
	for _, s := range subjects {
		if last := len(locks) - 1; s.Variant != "" && last >= 0 && locks[last][0].Variant == "" {
			locks[last] = append(locks[last], s)
		} else {
			locks = append(locks, []run.Spec{s})
		}
	}
	return locks
}

// testLock searches the usual options of a lock, and then its variants. If there is a time limit, the variants
// share its second half, and those that do not fit are left out.
func (o Options) testLock(ctx context.Context, t *explore.Test, usual run.Spec, variants []run.Spec) error {
	limited := o.Within > 0
	end := time.Now().Add(o.Within)
	if limited {
		variants = variants[:min(len(variants), int(o.Within/2/leastForVariant))]
	}
	if len(variants) > 0 {
		o.Within /= 2
	}
	findings := len(t.Result.Findings)
	totals := len(t.Result.Totals)
	if err := o.search(ctx, t, usual); err != nil {
		return err
	}
	if len(t.Result.Totals) == totals { // the clients cannot start, or are set up wrongly
		return nil
	}
	reported := signaturesOf(t.Result.Findings[findings:])
	for i, v := range variants {
		left := time.Until(end)
		outOfTime := limited && left < leastForVariant/2
		failedFast := t.FailFast && len(t.Result.Findings) > findings
		if outOfTime || failedFast || ctx.Err() != nil {
			break
		}
		if limited {
			o.Within = min(left, max(leastForVariant, left/time.Duration(len(variants)-i)))
		}
		v.Known = slices.Concat(v.Known, reported) // the search then looks past them, as past those of a baseline
		if err := o.search(ctx, t, v); err != nil {
			return err
		}
	}
	return nil
}

func (o Options) search(ctx context.Context, t *explore.Test, subject run.Spec) error {
	s := &search{Options: o, test: t, subject: subject, spec: subject}
	return s.run(ctx)
}

// signaturesOf returns those of the violations that findings report.
func signaturesOf(findings []*explore.Finding) (all []string) {
	for _, f := range findings {
		if f.Property() == "" {
			continue
		}
		for _, flaw := range verdict.Flaws(f.Run) {
			all = append(all, flaw.Signature())
		}
	}
	return all
}
