package stories

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	builtin "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// erringLock is a lease whose release has two calls. Its habit says what it does when the server answers with an error.
type erringLock struct {
	*agedLock
	habit string
	upset bool // a release has got an error
}

func fromServer(err error) bool { return errors.As(err, new(redis.Error)) }

func (l *erringLock) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	g, err := l.agedLock.Acquire(ctx, key, wait)
	if fromServer(err) && l.habit == "cleans up blindly" {
		l.Del(ctx, key)
	}
	return g, err
}

func (l *erringLock) Renew(ctx context.Context, key string) (backends.Grant, error) {
	g, err := l.agedLock.Renew(ctx, key)
	if fromServer(err) && l.habit == "ignores a failed renewal" {
		return g, nil
	}
	return g, err
}

func (l *erringLock) Release(ctx context.Context, key string) error {
	defer delete(l.owners, key)
	err := l.call("delete", func() error { return l.change(ctx, key, ifMine+"return redis.call('del', KEYS[1])") })
	if err != nil {
		return err
	}
	return l.call("notice", func() error {
		_, err := l.TxPipelined(ctx, func(p redis.Pipeliner) error { return p.Publish(ctx, key, "free").Err() })
		return err
	})
}

func (l *erringLock) call(name string, send func() error) error {
	err := send()
	l.upset = l.upset || fromServer(err)
	switch {
	case l.upset && l.habit == "keeps reporting":
		return errors.New("BUSY")
	case !fromServer(err):
	case l.habit == "repeats":
		return send()
	case l.habit == "repeats the "+name+" and reports":
		return errors.Join(err, send())
	}
	return err
}

func erringStories(t *testing.T, habit string) virtualTest {
	b := backends.Backend{Name: "erring", Traits: []string{backends.Lease}}
	b.Open = func(_ context.Context, c backends.Config) (backends.Client, error) {
		rdb := redis.NewClient(&redis.Options{
			Addr: strings.TrimPrefix(c.Servers[0].URL, "redis://"), Dialer: c.Dial, MaxRetries: -1,
			DisableIdentity: true, MaintNotificationsConfig: builtin.NoNotifications(),
		})
		lease := &agedLock{Client: rdb, ttl: c.TTL, owners: map[string]string{}, stuck: map[string]bool{}}
		return &erringLock{agedLock: lease, habit: habit}, nil
	}
	s := virtualStories(t, "", false)
	s.Serve = serve(b)
	s.FailFast = true
	s.Faults = []string{"reset"}
	return s
}

// Moves that follow "A try".
const (
	failedDelete  = "client: A, move: release, command: EVAL, error: READONLY"
	failedNotice  = "client: A, move: release, command: PUBLISH, error: BUSY"
	failedRenewal = "client: A, move: renew, command: EVAL, error: LOADING"
	failedTry     = "client: B, move: try, command: EVAL, error: BUSY"
)

func playError(t *testing.T, habit, move string) *reports.Run {
	t.Helper()
	const story = "name: x\nclients: [A, B, C]\nmoves:\n  - {client: A, move: try}\n  - {fault: error, to: redis, %s}"
	sc, err := scenarios.Parse("file", fmt.Appendf(nil, story, move))
	if err != nil {
		t.Fatal(err)
	}
	s := erringStories(t, habit)
	played, err := playVirtual(sc, run.Options{Spec: s.Spec, Serve: s.Serve, Out: s.Out})
	if err != nil {
		t.Fatal(err)
	}
	return played.Run
}

// badHabits look like the report of an error, or like a harmless reaction.
var badHabits = map[string]struct{ move, cause, repair string }{
	"repeats the delete and reports": {failedDelete, checker.ReleaseThrows, "Repeat only the request"},
	"repeats the notice and reports": {failedNotice, checker.ReleaseThrows, "Repeat only the request"},
	"keeps reporting":                {failedDelete, checker.HolderRefused, ""},
	"ignores a failed renewal":       {failedRenewal, checker.GrantedTwice, "After an error"},
	"cleans up blindly":              {failedTry, checker.GrantedTwice, ""},
}

func TestAClientMayReportAnErrorOrRepeatItsRequest(t *testing.T) {
	for _, habit := range []string{"reports", "repeats"} {
		for _, move := range []string{failedDelete, failedNotice, failedRenewal, failedTry} {
			if r := playError(t, habit, move); r.Status != reports.Pass {
				t.Errorf("%s, %s: %s", habit, move, r.Headline())
			}
		}
	}
}

func TestBadReactionsToErrorsFail(t *testing.T) {
	for habit, want := range badHabits {
		r := playError(t, habit, want.move)
		if r.Status != reports.Violation || r.Primary().Cause != want.cause {
			t.Errorf("%s: want %q, got %s", habit, want.cause, r.Headline())
		}
	}
}

func TestAnErrorThatWasNotGivenProvesNothing(t *testing.T) {
	r := playError(t, "reports", "client: A, move: release, command: EVAL, error: deadlock")
	if r.Status != reports.Inconclusive || !strings.Contains(r.Headline(), "only the errors READONLY, LOADING, BUSY") {
		t.Error(r.Status, r.Headline())
	}
}

func TestSearchesFindBadReactionsToErrors(t *testing.T) {
	serverstest.Gate(t)
	for habit, want := range badHabits {
		result := tell(t, erringStories(t, habit))
		if len(result.Findings) == 0 {
			t.Fatal(habit, result.Coverage)
		}
		r := result.Findings[0].Run
		rightCause := r.Status == reports.Violation && r.Primary().Cause == want.cause
		if !rightCause || !strings.Contains(r.Story().Advice, want.repair) {
			t.Errorf("%s: want %q, got after %s: %s %s", habit, want, r.Summary, r.Headline(), r.Story().Advice)
		}
	}
}
