// Command pgx tests PostgreSQL's advisory locks, used directly on a connection of
// github.com/jackc/pgx.
package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	adapter.Main(adapter.Adapter{
		Name: "pgx-advisory", Module: "github.com/jackc/pgx/v5",
		Capabilities: []string{"wait", "reentrant"},
		Open:         open,
	})
}

// lock is a session. The server keeps a session's locks until the session ends, and
// ends a session that is idle for longer than the TTL. That frees the lock of a client
// that hangs. Most applications set such a timeout, or keepalives.
type lock struct {
	conn   *pgx.Conn
	config *pgx.ConnConfig
	ttl    time.Duration
}

func open(ctx context.Context, c adapter.Config) (adapter.Lock, error) {
	config, err := pgx.ParseConfig(c.URLs[0])
	if err != nil {
		return nil, err
	}
	config.RuntimeParams["application_name"] = c.Process // identifies its session on the server
	l := &lock{config: config, ttl: c.TTL}
	return l, l.connect(ctx)
}

// connect keeps the closed connection if it fails, so that other calls return an error.
func (l *lock) connect(ctx context.Context) error {
	conn, err := pgx.ConnectConfig(ctx, l.config)
	if err == nil {
		l.conn = conn
	}
	return err
}

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	if l.conn.IsClosed() {
		if err := l.connect(ctx); err != nil {
			return adapter.Grant{}, err
		}
	}
	got := true
	var err error
	if wait == 0 {
		err = l.conn.QueryRow(ctx, "SELECT pg_try_advisory_lock(hashtextextended($1, 0))", key).Scan(&got)
	} else {
		err = l.set(ctx, "lock_timeout", wait)
		if err == nil {
			_, err = l.conn.Exec(ctx, "SELECT pg_advisory_lock(hashtextextended($1, 0))", key)
		}
	}
	var refused *pgconn.PgError
	if errors.As(err, &refused) && refused.Code == "55P03" { // lock_not_available
		// The server may have granted the lock just as the wait ended, and the error does not free it.
		got = false
		_, err = l.conn.Exec(ctx, "SELECT pg_advisory_unlock(hashtextextended($1, 0))", key)
	}
	if !got && err == nil {
		return adapter.Grant{}, adapter.ErrBusy
	}
	if err != nil {
		return adapter.Grant{}, err
	}
	return adapter.Grant{}, l.set(ctx, "idle_session_timeout", l.ttl)
}

// Renew shows the server that the session is not idle.
func (l *lock) Renew(ctx context.Context, key string) (adapter.Grant, error) {
	var holds bool
	err := l.conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()
		AND classid::bigint << 32 | objid::bigint = hashtextextended($1, 0))`, key).Scan(&holds)
	if err == nil && !holds {
		err = adapter.ErrNotHeld
	}
	return adapter.Grant{}, err
}

func (l *lock) set(ctx context.Context, name string, d time.Duration) error {
	_, err := l.conn.Exec(ctx, fmt.Sprintf("SET %s = %d", name, d.Milliseconds()))
	return err
}

func (l *lock) Release(ctx context.Context, key string) error {
	var had bool
	err := l.conn.QueryRow(ctx, "SELECT pg_advisory_unlock(hashtextextended($1, 0))", key).Scan(&had)
	var ended *pgconn.PgError
	switch {
	case l.conn.IsClosed() && (errors.As(err, &ended) || pgconn.SafeToRetry(err)):
		return fmt.Errorf("%w: the session has ended: %w", adapter.ErrNotHeld, err)
	case err != nil:
		return err
	case !had:
		return adapter.ErrNotHeld
	}
	// The session may be idle from now on: it holds no lock, unless the client acquired
	// the lock several times.
	return l.set(ctx, "idle_session_timeout", 0)
}
