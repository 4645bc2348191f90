package explore

import (
	"context"
	"sync"

	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// dispute is the first run of a test on which the two checkers disagreed. No retry or tolerance makes up
// for such a run, because the checker may have been wrong about a real violation.
type dispute struct {
	mu    sync.Mutex
	doubt string // "" if there is no such run
}

type disputeKey struct{}

// withDispute returns a context that has a dispute. A test shares it with the tests that run inside it.
func withDispute(ctx context.Context) (context.Context, *dispute) {
	if d, ok := ctx.Value(disputeKey{}).(*dispute); ok {
		return ctx, d
	}
	d := &dispute{}
	return context.WithValue(ctx, disputeKey{}, d), d
}

// noteDispute keeps the folder of a trial that is the first disputed one.
func noteDispute(ctx context.Context, t *Trial) error {
	disputes := verdict.Disputes(t.Run)
	if len(disputes) == 0 {
		return nil
	}
	_, d := withDispute(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.doubt != "" {
		return nil
	}
	d.doubt = disputes[0]
	if err := t.Keep(); err != nil {
		return err
	}
	d.doubt += ". The history is in " + t.Run.Dir
	return nil
}

// addTo keeps a result from being a pass if a run was disputed.
func (d *dispute) addTo(r *Result) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.doubt != "" {
		r.Doubts = append(r.Doubts, d.doubt)
	}
}
