package reported_test

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/locktest"
)

// watchdogOrphan: https://github.com/redisson/redisson/issues/2714 (and 7272)
//
// The lock is taken in the background, and the watchdog that renews it starts when the answer
// comes. A caller that stops waiting for the answer gets an error and goes on. When the
// answer comes after all, the watchdog starts, and renews a lock that nobody holds.
//
// Broken: the lock never becomes free as long as that client lives.
// Shows when: the answer to an Acquire comes late, after the caller gave up.
type watchdogOrphan struct {
	rdb  *redis.Client
	ttl  time.Duration
	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup
	held map[string]grant
}

type grant struct {
	value string
	*keeper
}

func newWatchdogOrphan(_ context.Context, env locktest.Env) (locktest.Lock, error) {
	rdb, err := dial(env, env.URL(), func(o *redis.Options) { o.ReadTimeout = -1 }) // the caller decides how long to wait
	ctx, stop := context.WithCancel(context.Background())
	return &watchdogOrphan{rdb: rdb, ttl: env.TTL, ctx: ctx, stop: stop, held: map[string]grant{}}, err
}

func (l *watchdogOrphan) Acquire(ctx context.Context, key string, _ time.Duration) error {
	type answer struct {
		grant
		err error
	}
	called, future := time.Now(), make(chan answer, 1)
	l.wg.Go(func() {
		value, asked := rand.Text(), time.Now()
		set, err := l.rdb.SetNX(l.ctx, key, value, l.ttl).Result()
		switch {
		case err != nil:
			future <- answer{err: err}
		case !set:
			future <- answer{err: locktest.ErrBusy}
		default: // the flaw: the caller may have gone
			future <- answer{grant: grant{value, l.watch(key, value, asked)}}
		}
	})
	select {
	case a := <-future:
		if a.err == nil && time.Since(called) >= l.ttl { // this process was frozen
			return errLate
		}
		if a.err == nil {
			l.held[key] = a.grant
		}
		return a.err
	case <-time.After(l.ttl / 3): // the caller has other things to do
		return errors.New("no answer")
	case <-ctx.Done():
		return ctx.Err()
	}
}

// watch renews the lock as long as the key is there, even if the answer came late.
func (l *watchdogOrphan) watch(key, value string, asked time.Time) *keeper {
	if time.Since(asked) >= l.ttl {
		asked = time.Now()
	}
	return keep(l.ctx, &l.wg, l.ttl, asked, func(ctx context.Context) (bool, error) {
		n, err := compareAndExpire.Run(ctx, l.rdb, []string{key}, value, l.ttl.Milliseconds()).Int()
		return n == 1, err
	})
}

func (l *watchdogOrphan) Release(ctx context.Context, key string) error {
	l.held[key].stop()
	return released(compareAndDelete.Run(ctx, l.rdb, []string{key}, l.held[key].value).Int())
}

func (l *watchdogOrphan) Lost(key string) <-chan struct{} { return l.held[key].lost }

func (l *watchdogOrphan) Close() error {
	l.stop()
	err := l.rdb.Close()
	l.wg.Wait()
	return err
}
