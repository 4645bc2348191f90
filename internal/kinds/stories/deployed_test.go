package stories

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	builtin "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

// agedLock is a lease on Redis whose flaw, if it has one, shows only after some use, a fault or a timeout.
type agedLock struct {
	*redis.Client
	flaw   string
	ttl    time.Duration
	owners map[string]string
	first  string // the oldest lock that it holds
	stuck  map[string]bool
}

const (
	ifMine   = `if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end `
	takeOnce = `if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then redis.call('set', KEYS[2], ARGV[1]) return 1 end return 0`
)

func (l *agedLock) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	return backends.Poll(ctx, wait, func(ctx context.Context) (backends.Grant, error) { return l.try(ctx, key) })
}

func (l *agedLock) try(ctx context.Context, key string) (backends.Grant, error) {
	if l.stuck[key] && l.Exists(ctx, "row-"+key).Val() == 0 { // any other client's grant mends this
		return backends.Grant{}, backends.ErrBusy
	}
	asked, owner := time.Now(), rand.Text()
	granted, err := l.Eval(ctx, takeOnce, []string{key, "row-" + key}, owner, l.ttl.Milliseconds()).Bool()
	switch {
	case err != nil:
		// An error reply must not trigger the flaw, or the move get-errors would find it before the move go-first does.
		_, isReply := errors.AsType[redis.Error](err)
		isCutOff := !isReply && !strings.Contains(err.Error(), "refused")
		l.stuck[key] = l.flaw == "needs another client" && isCutOff
		return backends.Grant{}, err
	case !granted:
		return backends.Grant{}, backends.ErrBusy
	case time.Since(asked) >= l.ttl && l.flaw != "trusts its timeout":
		return backends.Grant{}, errors.New("the answer took as long as the lease")
	}
	if len(l.owners) == 0 {
		l.first = key
	}
	l.owners[key] = owner
	return backends.Grant{TTL: l.ttl}, nil
}

func (l *agedLock) Renew(ctx context.Context, key string) (backends.Grant, error) {
	asked, expiry := time.Now(), "ARGV[2]"
	if l.flaw == "drifts" {
		expiry = "string.format('%d', math.max(tonumber(ARGV[2]), redis.call('pttl', KEYS[1]) + ARGV[2] / 10))"
	}
	err := l.change(ctx, key, ifMine+"return redis.call('pexpire', KEYS[1], "+expiry+")")
	if err == nil && time.Since(asked) >= l.ttl {
		err = errors.New("the answer took as long as the lease")
	}
	if l.flaw == "ignores a refused renewal" && errors.Is(err, backends.ErrNotHeld) {
		err = nil
	}
	return backends.Grant{TTL: l.ttl}, err
}

func (l *agedLock) Release(ctx context.Context, key string) error {
	err := l.change(ctx, key, ifMine+"return redis.call('del', KEYS[1])")
	if l.flaw == "retries blindly" && os.IsTimeout(err) {
		err = l.Del(ctx, key).Err()
		time.AfterFunc(time.Millisecond, func() { l.Del(context.Background(), key) })
	}
	delete(l.owners, key)
	if l.flaw == "forgets the outer lock" && key != l.first || l.flaw == "forgets the inner lock" && key == l.first {
		clear(l.owners)
	}
	return err
}

func (l *agedLock) change(ctx context.Context, key, script string) error {
	done, err := l.Eval(ctx, script, []string{key}, l.owners[key], l.ttl.Milliseconds()).Bool()
	if err == nil && !done {
		return backends.ErrNotHeld
	}
	return err
}

// agedStories returns the search for an agedLock. It has no freezes, which no timeout ends.
func agedStories(t *testing.T, flaw string, timeout time.Duration) virtualTest {
	b := backends.Backend{Name: "aged", Traits: []string{backends.Lease}}
	b.Open = func(_ context.Context, c backends.Config) (backends.Client, error) {
		rdb := redis.NewClient(&redis.Options{
			Addr: strings.TrimPrefix(c.Servers[0].URL, "redis://"), Dialer: c.Dial, MaxRetries: -1, ReadTimeout: timeout,
			DisableIdentity: true, MaintNotificationsConfig: builtin.NoNotifications(),
		})
		if flaw == "has a fixed lease" {
			c.TTL = time.Second
		}
		return &agedLock{Client: rdb, flaw: flaw, ttl: c.TTL, owners: map[string]string{}, stuck: map[string]bool{}}, nil
	}
	s := virtualStories(t, "", false)
	s.Serve, s.FailFast, s.Faults = serve(b), true, []string{"kill", "reset", "latency"}
	return s
}

func TestFlawsOfLastingUseFailAtTheProductionLease(t *testing.T) {
	for flaw, want := range map[string][2]string{
		"forgets the outer lock": {checker.HolderRefused, "A nest"},
		"forgets the inner lock": {checker.HolderRefused, "A try"},
		"drifts":                 {checker.NeverFreed, "A renew-often"},
		"needs another client":   {checker.NotRecovered, "A go-first"},
		"retries blindly":        {checker.GrantedTwice, "withhold"},
	} {
		t.Run(flaw, func(t *testing.T) {
			if want[0] != checker.HolderRefused { // the others need a fault, so most of the plan comes first
				serverstest.Gate(t)
			}
			s := agedStories(t, flaw, 3*time.Second)
			s.Spec.ProductionTTL = 30 * time.Second
			result := tell(t, s)
			if len(result.Findings) == 0 {
				t.Fatal(result.Coverage)
			}
			if r := result.Findings[0].Run; r.Primary().Cause != want[0] || !strings.Contains(r.Summary, want[1]) {
				t.Errorf("want %q, got %s after %s: %s", want, r.Primary().Cause, r.Summary, r.Headline())
			}
		})
	}
}

func TestALateGrantCountsOnlyIfTheClientWaitsForItInProduction(t *testing.T) {
	serverstest.Gate(t)
	for _, c := range []struct {
		timeout, production time.Duration
		status              reports.Status
		says                string
	}{
		{3 * time.Second, 0, reports.Violation, "1.5s; to check this at your own lease"},
		{3 * time.Second, 30 * time.Second, reports.Pass, "at a lease of 1.5s, but not at 9s, which stands for the production lease of 30s"},
		{3 * time.Second, 5 * time.Second, reports.Pass, "at a lease of 1.5s, but not at 5s, the production lease"},
		{3 * time.Second, 10 * time.Minute, reports.Pass, "but not at 9s, which stands for the production lease of 10m0s"},
		{time.Hour, 30 * time.Second, reports.Violation, "30s, the production lease"},
	} {
		s := agedStories(t, "trusts its timeout", c.timeout)
		s.Spec.ProductionTTL, s.Faults = c.production, []string{"latency", "partition"}
		result := tell(t, s)
		text := result.Coverage.String()
		for _, f := range result.Findings {
			text += "\n" + f.Run.AtLease + ": " + f.Run.Summary
		}
		if result.Status() != c.status || !strings.Contains(text, c.says) {
			t.Errorf("%+v: %s: %s", c, result.Status(), text)
		}
	}
}

func TestTheResultNamesTimeoutsOrSaysWhyItHasNone(t *testing.T) {
	serverstest.Gate(t)
	for _, c := range []struct {
		flaw    string
		timeout time.Duration
		says    string
	}{
		{"", 3 * time.Second, "the client gave up after 3s (EVAL in acquire, EVAL in release, EVAL in renew)"},
		{"", time.Hour, "a timeout of EVAL in acquire, EVAL in release, EVAL in renew (the client never gave up within 10.5s"},
		{"has a fixed lease", time.Hour, "the client's timeouts, which need a long lease: "},
	} {
		s := agedStories(t, c.flaw, c.timeout)
		s.Faults = []string{"latency"}
		result := tell(t, s)
		text := fmt.Sprint(result.Coverage, result.Summary.Skipped)
		if result.Status() != reports.Pass || !strings.Contains(text, c.says) {
			t.Errorf("%+v: %s: %s", c, result.Status(), text)
		}
	}
}
