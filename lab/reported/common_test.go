// Package reported holds locks that are broken as in public bug reports, and correct twins.
// A model wrote them without seeing the scenarios, to show whether
// locktest.Simulate finds flaws that nobody has prepared it for. Each lock has its own file.
package reported_test

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/locktest"
)

// dial returns a client that connects with its first command, and never repeats a command.
func dial(env locktest.Env, url string, options ...func(*redis.Options)) (*redis.Client, error) {
	o, err := redis.ParseURL(url)
	if err != nil {
		return nil, err
	}
	o.MaxRetries = -1 // a repeated SET would fail because of its own key
	o.ContextTimeoutEnabled = true
	o.Dialer = env.Dial
	for _, f := range options {
		f(o)
	}
	return redis.NewClient(o), nil
}

var compareAndDelete = redis.NewScript(`
if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) end
return 0`)

var compareAndExpire = redis.NewScript(`
if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2]) end
return 0`)

var errLate = errors.New("granted, but the answer took as long as the lease")

// released turns the answer of a release, the number of deleted keys, into its result.
func released(n int, err error) error {
	if err == nil && n == 0 {
		return locktest.ErrNotHeld
	}
	return err
}

// leases says how long each grant lasts, counted from the call of Acquire. Locks that wait
// inside Acquire embed it.
type leases map[string]time.Duration

func (l leases) Lease(key string) time.Duration { return l[key] }

// sleep reports whether it slept for d; ctx ends it early.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
