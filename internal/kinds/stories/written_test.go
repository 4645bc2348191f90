package stories

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// playMoves plays one story in virtual time.
func playMoves(t *testing.T, s virtualTest, moves string) *run.Played {
	t.Helper()
	sc, err := scenarios.Parse("story.yaml", []byte("name: x\nclients: [A, B, C]\nmoves: ["+moves+"]"))
	if err != nil {
		t.Fatal(err)
	}
	r, err := playVirtual(sc, run.Options{Spec: s.Spec, Serve: s.Serve})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// wrappedStories returns the search for a correct testLock. Each of its clients passes through wrap.
func wrappedStories(t *testing.T, wrap func(backends.Client) backends.Client) virtualTest {
	b := testBackend("plain", false)
	open := b.Open
	b.Open = func(ctx context.Context, config backends.Config) (backends.Client, error) {
		c, err := open(ctx, config)
		return wrap(c), err
	}
	s := virtualStories(t, "", false)
	s.Serve = serve(b)
	return s
}

func TestTheEndingLetsAHolderRenewALostLock(t *testing.T) {
	for flaw, want := range map[string]reports.Status{"": reports.Pass, "ignores a refused renewal": reports.Violation} {
		if r := playMoves(t, agedStories(t, flaw, -1), "{client: A, move: try}, {move: outlast}"); r.Status != want {
			t.Errorf("with the flaw %q: %s", flaw, r.Headline())
		}
	}
}

// waitingLock waits within one acquire.
type waitingLock struct{ backends.Client }

func (l waitingLock) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	for end := time.Now().Add(wait); ; time.Sleep(10 * time.Millisecond) {
		g, err := l.Client.Acquire(ctx, key, 0)
		if !errors.Is(err, backends.ErrBusy) || !time.Now().Before(end) {
			return g, err
		}
	}
}

// Only a client with a fresh lease can make the move take-hundreds.
func TestTheLeaseOfAWaiterBeginsAtItsGrant(t *testing.T) {
	s := wrappedStories(t, func(c backends.Client) backends.Client { return waitingLock{c} })
	r := playMoves(t, s, "{client: A, move: try}, {client: B, move: wait}, {move: outlast}, {client: B, move: take-hundreds}")
	if r.Status != reports.Pass {
		t.Error(r.Headline())
	}
}

// lingeringLock answers a release two leases after it has freed the lock.
type lingeringLock struct{ backends.Client }

func (l lingeringLock) Release(ctx context.Context, key string) error {
	defer time.Sleep(2 * run.VirtualLease)
	return l.Client.Release(ctx, key)
}

func TestAStoryWaitsForASlowClientThatNothingDisturbs(t *testing.T) {
	s := wrappedStories(t, func(c backends.Client) backends.Client { return lingeringLock{c} })
	r := playMoves(t, s, "{client: A, move: visit}, {client: B, move: visit}")
	ops := r.History.Ops
	for _, slow := range ops {
		overlaps := func(op history.Op) bool { return slow.Call < op.Call && op.Call < slow.Ret }
		if slow.Kind == history.KindRelease && slices.ContainsFunc(ops, overlaps) {
			t.Errorf("the story went on during the release at %v", time.Duration(slow.Call))
		}
	}
	if r.Status != reports.Pass {
		t.Error(r.Headline())
	}
}

// pickyLock never grants the lock whose name is that of the story's lock and a zero. Each refusal takes some time.
type pickyLock struct {
	backends.Client
	refusal time.Duration
}

func (l pickyLock) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	if key != "k0" {
		return l.Client.Acquire(ctx, key, wait)
	}
	time.Sleep(l.refusal)
	return backends.Grant{}, backends.ErrBusy
}

func TestAFreeLockThatIsRefusedFailsAtAnySpeed(t *testing.T) {
	for refusal := time.Duration(0); refusal < run.VirtualLease/10; refusal += 2 * time.Millisecond {
		s := wrappedStories(t, func(c backends.Client) backends.Client { return pickyLock{c, refusal} })
		if r := playMoves(t, s, "{client: A, move: try}, {client: B, move: visit-others}"); r.Status != reports.Violation {
			t.Errorf("if a refusal takes %v: %s", refusal, r.Headline())
		}
	}
}

// When A has released the story's lock, A is the only client that is free to probe.
func TestNoClientProbesALockThatItHolds(t *testing.T) {
	r := playMoves(t, virtualStories(t, "shared", false),
		"{client: A, move: try-shared}, {client: A, move: take-more}, {client: B, move: try-shared}, {client: C, move: try-shared}, {client: A, move: release}")
	if r.Status != reports.Pass {
		t.Error(r.Headline())
	}
}
