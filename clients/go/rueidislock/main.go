// Command rueidislock tests the lock of github.com/redis/rueidis.
package main

import (
	"context"
	"errors"
	"time"

	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	adapter.Main(adapter.Adapter{
		Name: "rueidislock", Module: "github.com/redis/rueidis",
		Capabilities: []string{"lease", "lost", "keepalive"},
		Open:         open,
	})
}

type lock struct {
	locker rueidislock.Locker
	ttl    time.Duration
	held   map[string]context.CancelFunc // releases the lock of each key
}

func open(_ context.Context, c adapter.Config) (adapter.Lock, error) {
	options, err := rueidis.ParseURL(c.URLs[0])
	if err != nil {
		return nil, err
	}
	locker, err := rueidislock.NewLocker(rueidislock.LockerOption{ClientOption: options, KeyMajority: 1, NoLoopTracking: true, KeyValidity: c.TTL})
	return &lock{locker, c.TTL, map[string]context.CancelFunc{}}, err
}

func (l *lock) Acquire(ctx context.Context, key string, _ time.Duration) (adapter.Grant, error) {
	holding, release, err := l.locker.TryWithContext(context.WithoutCancel(ctx), key) // the lock ends with this context
	if errors.Is(err, rueidislock.ErrNotLocked) {
		err = adapter.ErrBusy
	}
	if err != nil {
		return adapter.Grant{}, err
	}
	l.held[key] = release
	return adapter.Grant{Lease: l.ttl, Lost: holding.Done()}, nil
}

// Release also succeeds for a lost lock, because the library's release returns nothing.
func (l *lock) Release(_ context.Context, key string) error {
	release, ok := l.held[key]
	if !ok {
		return adapter.ErrNotHeld
	}
	delete(l.held, key)
	release()
	return nil
}
