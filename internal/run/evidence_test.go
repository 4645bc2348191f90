package run_test

import (
	"context"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// redisClient is what the tests below use of the backend's client. It cannot renew.
type redisClient struct {
	backends.Client
	leaseless bool // it does not state its lease
	leaks     bool // it keeps the lock for itself, like a session that has taken it twice
	holds     bool
}

func (c *redisClient) Acquire(ctx context.Context, key string, wait time.Duration) (g backends.Grant, err error) {
	if !c.holds {
		g, err = c.Client.Acquire(ctx, key, wait)
		c.holds = c.leaks && err == nil
	}
	if c.leaseless {
		g.TTL = 0
	}
	return g, err
}

func (c *redisClient) Release(ctx context.Context, key string) error {
	if c.holds {
		return nil
	}
	return c.Client.Release(ctx, key)
}

// simulateWith runs a scenario in virtual time, with copies of a client that declare traits.
func simulateWith(t *testing.T, sc *scenarios.Scenario, c redisClient, traits ...string) *reports.Run {
	t.Helper()
	o := options(t, "redis")
	b := backends.Backend{Name: "test", Traits: traits, Open: func(ctx context.Context, config backends.Config) (_ backends.Client, err error) {
		own := c
		if c.leaks {
			config.TTL = time.Hour
		}
		own.Client, err = o.Backend.Open(ctx, config)
		return &own, err
	}}
	o.Spec = o.Virtual()
	o.Serve = func(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error {
		return client.Serve(ctx, in, out, b, dial)
	}
	r, err := run.Run(t.Context(), sc, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestOnlyALeaseExcusesItsEnd(t *testing.T) {
	all, err := scenarios.LoadAll("renewals", "long-hold", "long-wait", "long-turns")
	if err != nil {
		t.Fatal(err)
	}
	for _, sc := range all {
		if r := simulateWith(t, sc, redisClient{}, backends.Lease); r.Status != reports.Pass {
			t.Errorf("%s with a lease: %s", sc.Name, r.Headline())
		}
		if r := simulateWith(t, sc, redisClient{leaseless: true}); !slices.Contains(r.Violated(), checker.Mutex) {
			t.Errorf("%s without a lease: %s", sc.Name, r.Headline())
		}
		if r := simulateWith(t, sc, redisClient{}, backends.Lease, backends.KeepAlive); !slices.Contains(r.Violated(), checker.Mutex) {
			t.Errorf("%s with keepalive: %s", sc.Name, r.Headline())
		}
	}
}

const impatient = "name: impatient\nworkload: {clients: 4, wait: 5ms, work: 3ms, think: 1ms, for: 2s}\n"

func TestALockThatOneClientKeepsIsNoticed(t *testing.T) {
	if r := simulateWith(t, parse(t, impatient), redisClient{leaseless: true, leaks: true}); r.Verdict(checker.Liveness) != checker.Violated {
		t.Error(r.Headline())
	}
}

// PostgreSQL may grant the lock just as lock_timeout ends the wait.
func TestAWaitThatTimesOutKeepsNoSessionLock(t *testing.T) {
	o := options(t, "postgres-session")
	o.TTL = 5 * time.Second
	if r, _ := runOnce(t, parse(t, impatient), o); r.Status != reports.Pass {
		t.Error(r.Headline())
	}
}
