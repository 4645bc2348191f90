// Command goose tests the table locker of github.com/pressly/goose, which keeps other
// instances of a program from running the same migrations.
package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
	goose "github.com/pressly/goose/v3/lock"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	adapter.Main(adapter.Adapter{
		Name: "goose", Module: "github.com/pressly/goose/v3",
		Capabilities: []string{"wait", "lease", "keepalive", "cancel", "confirms"},
		Open:         open,
	})
}

// delay is the time between two tries of one acquire.
const delay = 20 * time.Millisecond

type lock struct {
	db   *sql.DB
	ttl  time.Duration
	held map[string]goose.Locker
}

func open(_ context.Context, c adapter.Config) (adapter.Lock, error) {
	db, err := sql.Open("pgx", c.URLs[0])
	if err != nil {
		return nil, err
	}
	db.SetMaxIdleConns(16) // with the default of 2, many threads spend their time on logins, and miss their heartbeats
	return &lock{db, c.TTL, map[string]goose.Locker{}}, nil
}

func (l *lock) Actor(string) adapter.Lock { return &lock{l.db, l.ttl, map[string]goose.Locker{}} }

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	locker, err := goose.NewPostgresTableLocker(
		goose.WithTableLockID(1+int64(crc32.ChecksumIEEE([]byte(key)))),
		goose.WithTableLeaseDuration(l.ttl),
		goose.WithTableHeartbeatInterval(l.ttl/6), // as by default
		goose.WithTableLockTimeout(delay, 1+uint64(wait/delay)),
		goose.WithTableUnlockTimeout(delay, 1),
	)
	if err != nil {
		return adapter.Grant{}, err
	}
	// The lease is renewed until the context of Lock ends.
	working, end := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, end)
	if ctx.Err() != nil {
		end() // AfterFunc might come too late for the call
	}
	if err := locker.Lock(working, l.db); err != nil {
		end()
		return adapter.Grant{}, certain(err, "already held by another instance", adapter.ErrBusy)
	}
	if !stop() { // the renewal has ended with the caller's context
		return adapter.Grant{}, errors.Join(ctx.Err(), locker.Unlock(ctx, l.db))
	}
	l.held[key] = locker
	return adapter.Grant{Lease: l.ttl}, nil
}

// Release keeps a second release from the library, which allows exactly one Unlock.
func (l *lock) Release(ctx context.Context, key string) error {
	locker := l.held[key]
	if locker == nil {
		return adapter.ErrNotHeld
	}
	delete(l.held, key)
	return certain(locker.Unlock(ctx, l.db), "not held by this instance", adapter.ErrNotHeld)
}

// certain wraps err in kind if it says why. The library has no types for these errors.
func certain(err error, why string, kind error) error {
	if err != nil && strings.Contains(err.Error(), why) {
		return fmt.Errorf("%w: %w", kind, err)
	}
	return err
}
