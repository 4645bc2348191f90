package stories

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	builtin "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/cause"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// unluckyLock is a lease with a second key that outlasts its grants. Its habit shows only after a mishap.
type unluckyLock struct {
	*agedLock
	habit  string
	errors int // from the server, in a row
}

func (l *unluckyLock) name(key string) string {
	if l.habit == "hides its names" {
		return strings.ToUpper(key)
	}
	return key
}

func (l *unluckyLock) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	if l.errors >= 10 && l.habit == "gives up for good" {
		return backends.Grant{}, errors.New("too many errors")
	}
	g, err := l.agedLock.Acquire(ctx, l.name(key), wait)
	l.errors++
	if !fromServer(err) {
		l.errors = 0
	}
	return g, err
}

func (l *unluckyLock) Renew(ctx context.Context, key string) (backends.Grant, error) {
	if owner := l.owners[key]; owner != "" && l.habit == "restores its key" {
		l.SetNX(ctx, key, owner, l.ttl)
	}
	return l.agedLock.Renew(ctx, l.name(key))
}

func (l *unluckyLock) Release(ctx context.Context, key string) error {
	err := l.agedLock.Release(ctx, l.name(key))
	if errors.Is(err, backends.ErrNotHeld) && l.habit == "confirms nothing" {
		return nil
	}
	return err
}

func playMishap(t *testing.T, habit, moves string) *reports.Run {
	t.Helper()
	b := backends.Backend{Name: "unlucky", Traits: []string{backends.Lease}}
	b.Open = func(_ context.Context, c backends.Config) (backends.Client, error) {
		rdb := redis.NewClient(&redis.Options{
			Addr: strings.TrimPrefix(c.Servers[0].URL, "redis://"), Dialer: c.Dial, MaxRetries: -1,
			DisableIdentity: true, MaintNotificationsConfig: builtin.NoNotifications(),
		})
		lease := &agedLock{Client: rdb, ttl: c.TTL, owners: map[string]string{}, stuck: map[string]bool{}}
		return &unluckyLock{agedLock: lease, habit: habit}, nil
	}
	sc, err := scenarios.Parse("file", []byte("name: x\nkey: job\nclients: [A, B, C]\nmoves: ["+moves+"]"))
	if err != nil {
		t.Fatal(err)
	}
	s := virtualStories(t, "", false)
	played, err := playVirtual(sc, run.Options{Spec: s.Spec, Serve: serve(b), Out: s.Out})
	if err != nil {
		t.Fatal(err)
	}
	played.Run.Diagnosis = cause.Find(played.Run)
	return played.Run
}

const (
	evicted      = "{client: A, move: try}, {client: A, move: evict}"
	holderErrors = "{client: A, move: try}, {client: A, move: get-errors}"
	askerErrors  = "{client: A, move: get-errors}"
)

func TestMishapsTellBrokenLocksFromTheirTwin(t *testing.T) {
	for _, c := range []struct{ habit, moves, cause, repair string }{
		{"restores its key", evicted, checker.RenewedWhenGone, "only if the entry still exists"},
		{"gives up for good", askerErrors, checker.EndlessErrors, "Undo on every path"},
		{"gives up for good", holderErrors, checker.EndlessErrors, "Undo on every path"},
	} {
		r := playMishap(t, c.habit, c.moves)
		if r.Status != reports.Violation || r.Primary().Cause != c.cause || !strings.Contains(r.Story().Advice, c.repair) {
			t.Errorf("%s: want %q, got %s %s", c.habit, c.cause, r.Headline(), r.Story().Advice)
		}
		if r := playMishap(t, "none", c.moves); r.Status != reports.Pass {
			t.Errorf("the twin of %s: %s", c.habit, r.Headline())
		}
	}
}

func TestAnEvictionSparesWhatOutlastsARelease(t *testing.T) {
	var proofs []string
	for _, s := range record.FaultsOf(playMishap(t, "none", evicted).History.Other).Effective() {
		_, proof, _ := strings.Cut(string(s.Outcome.Value), `"proof":`)
		proofs = append(proofs, proof)
	}
	if want := []string{`"deleted job"}`, `"deleted job"}`}; !slices.Equal(proofs, want) { // before a renewal, and before a release
		t.Errorf("got %q, want %q", proofs, want)
	}
}

func TestAReleaseWithoutAPromiseIsANote(t *testing.T) {
	for habit, want := range map[string]int{"confirms nothing": 1, "none": 0} {
		r := playMishap(t, habit, evicted)
		var habits verdict.Habits
		habits.Add(r.History)
		if r.Status != reports.Pass || len(habits.Notes()) != want {
			t.Errorf("%s: %s, with the notes %q", habit, r.Headline(), habits.Notes())
		}
	}
}

func TestAnEvictionThatFindsNoEntryProvesNothing(t *testing.T) {
	r := playMishap(t, "hides its names", evicted)
	var habits verdict.Habits
	habits.Add(r.History)
	if r.Status != reports.Inconclusive || len(habits.Untested()) != 1 {
		t.Errorf("%s; not tested: %q", r.Headline(), habits.Untested())
	}
}
