// Command rueidislock tests the lock of github.com/redis/rueidis. With -majority, it keeps
// the default of three keys for each lock.
package main

import (
	"context"
	"errors"
	"flag"
	"time"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

var majority = flag.Bool("majority", false, "keep the defaults of KeyMajority and NoLoopTracking")

func main() {
	flag.Parse()
	adapter.Main(adapter.Adapter{
		Name: "rueidislock", Module: "github.com/redis/rueidis",
		Capabilities: []string{"wait", "lease", "lost", "keepalive", "cancel", "block"},
		Open:         open,
	})
}

// lock is one goroutine. All share the Locker.
type lock struct {
	locker   rueidislock.Locker
	ttl      time.Duration
	releases adapter.Handles[context.CancelFunc]
}

func open(_ context.Context, c adapter.Config) (adapter.Lock, error) {
	options, err := rueidis.ParseURL(c.URLs[0])
	if err != nil {
		return nil, err
	}
	settings := rueidislock.LockerOption{ClientOption: options, KeyValidity: c.TTL}
	settings.TryNextAfter = c.TTL / 4 // 20 ms are too little for the race detector on a busy machine
	if !*majority {
		settings.KeyMajority = 1
		settings.NoLoopTracking = true
	}
	locker, err := rueidislock.NewLocker(settings)
	return &lock{locker: locker, ttl: c.TTL}, err
}

func (l *lock) Actor(string) adapter.Lock { return &lock{locker: l.locker, ttl: l.ttl} }

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	if wait > 0 {
		waiting, stop := context.WithTimeout(ctx, wait)
		defer stop()
		if g, err := l.take(waiting, key, l.locker.WithContext); err == nil || ctx.Err() != nil {
			return g, err
		}
		// WithContext does not say whether the server refused or failed, so a single try follows.
	}
	g, err := l.take(ctx, key, l.locker.TryWithContext)
	if errors.Is(err, rueidislock.ErrNotLocked) {
		err = adapter.ErrBusy
	}
	return g, err
}

// take calls the library with a context that follows ctx only during the call, because the lock ends with its context.
func (l *lock) take(ctx context.Context, key string, with func(context.Context, string) (context.Context, context.CancelFunc, error)) (adapter.Grant, error) {
	working, end := context.WithCancel(context.WithoutCancel(ctx))
	detach := context.AfterFunc(ctx, end)
	if ctx.Err() != nil {
		end() // AfterFunc might come too late for the call
	}
	holding, release, err := with(working, key)
	if ended := !detach(); ended && err == nil {
		release()
		err = ctx.Err()
	}
	if err != nil {
		end()
		return adapter.Grant{}, err
	}
	l.releases.Put(key, release)
	return adapter.Grant{Lease: l.ttl, Lost: holding.Done()}, nil
}

// Release also succeeds for a lost lock, because the library's release returns nothing.
func (l *lock) Release(_ context.Context, key string) error {
	release, used := l.releases.Release(key)
	if !used {
		return adapter.ErrNotHeld
	}
	release()
	return nil
}
