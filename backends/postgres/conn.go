// Package postgres implements locks in PostgreSQL: the advisory locks of sessions and
// of transactions, and a row with a lease. They run on a single server or on one with a
// standby. The advisory locks also run behind PgBouncer.
//
// An advisory lock belongs to a connection, so each client has its own, never one
// from a pool. A grant promises no lease, since the lock ends with the session and
// not at a certain time. With a TTL, the server ends a session that was idle for
// that long, such as a frozen client's. A client reads from its idle connection,
// and so learns that its session has ended. If the network is cut, it gives up the lock
// by its own clock, a tenth of the TTL before the server can end the session.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/backends"
)

// conn is a session on the server, together with the lock that the session holds, if
// any. It is not safe for concurrent use.
type conn struct {
	config *pgconn.Config
	args   derive
	ttl    time.Duration // idle time after which the server ends the session; 0 means never

	pg    *pgconn.PgConn // nil before the first use and after the session has ended
	key   string         // lock that the session holds, "" for none
	lost  chan struct{}  // for the current lock: closed when the session has ended
	lose  func()         // closes lost
	watch *watch         // nil while a statement runs or no lock is held

	sent  time.Time   // time of the last statement
	clock *time.Timer // closes lost when the session was idle for too long; nil without a TTL
}

// watch reads from the idle connection, to notice when it ends.
type watch struct {
	stop context.CancelFunc
	err  chan error // receives one error, nil if the watch was stopped
}

func newConn(ctx context.Context, c backends.Config, args derive) (*conn, error) {
	config, err := configure(c)
	if err != nil {
		return nil, err
	}
	n := &conn{config: config, args: args, ttl: c.TTL}
	return n, n.connect(ctx)
}

// connect starts a session if there is none.
func (c *conn) connect(ctx context.Context) error {
	if c.pg != nil && !c.pg.IsClosed() {
		return nil
	}
	pg, err := pgconn.ConnectConfig(ctx, c.config)
	if err != nil {
		return backends.Failed(fmt.Errorf("connect: %w", err)) // a new session holds no lock
	}
	c.pg = pg
	return nil
}

// idle formats the TTL as a value for the server's idle timeouts. Without a TTL, the
// value 0 turns them off.
func (c *conn) idle() string { return fmt.Sprintf("'%dms'", c.ttl.Milliseconds()) }

// exec runs statements in one message. It returns the value of the statement that
// returns one, and the command tag of the last statement.
func (c *conn) exec(ctx context.Context, sql string) (value string, tag string, err error) {
	c.sent = time.Now()
	results, err := c.pg.Exec(ctx, sql).ReadAll()
	for _, r := range results {
		if len(r.Rows) == 1 && len(r.Rows[0]) == 1 {
			value = string(r.Rows[0][0])
		}
		tag = r.CommandTag.String()
	}
	return value, tag, err
}

// granted records that the session holds the lock. After a wait or on a slow
// network, the answer may be old, and an idle session may be about to end. Then
// granted first checks that the session is still alive.
func (c *conn) granted(ctx context.Context, key string) error {
	if c.ttl == 0 {
		c.acquired(key)
		return nil
	}
	if time.Since(c.sent) > c.ttl/2 {
		if _, _, err := c.exec(ctx, "SELECT 1"); err != nil {
			c.drop()
			if _, ok := errors.AsType[*pgconn.PgError](err); ok {
				err = backends.Failed(err) // the server itself reports that the session has ended
			}
			return fmt.Errorf("the session ended after the lock was granted: %w", err)
		}
	}
	if c.left() <= 0 {
		c.drop()
		return errors.New("the response took so long that the session may have ended")
	}
	c.acquired(key)
	c.clock = time.AfterFunc(c.left(), c.lose)
	return nil
}

// left returns how much longer the client can rely on the session, which has been idle
// since the last statement.
func (c *conn) left() time.Duration { return c.ttl - c.ttl/10 - time.Since(c.sent) }

// acquired records that the session has the lock, and watches for its end.
func (c *conn) acquired(key string) {
	lost := make(chan struct{})
	c.key, c.lost, c.lose = key, lost, sync.OnceFunc(func() { close(lost) })
	c.resume()
}

// resume watches the idle connection for the end of the session.
func (c *conn) resume() {
	if c.key == "" || c.pg.IsClosed() {
		return
	}
	if c.clock != nil {
		c.clock.Reset(c.left())
	}
	ctx, cancel := context.WithCancel(context.Background())
	w := &watch{stop: cancel, err: make(chan error, 1)}
	c.watch = w
	go func(pg *pgconn.PgConn, lose func()) {
		for {
			err := pg.WaitForNotification(ctx)
			switch {
			case err == nil:
				continue // an unexpected message, which nobody needs
			case ctx.Err() != nil && !pg.IsClosed():
				w.err <- nil
			default:
				lose()
				w.err <- err
			}
			return
		}
	}(c.pg, c.lose)
}

// pause stops the watch so that a statement can run. It returns an error that
// wraps ErrNotHeld if the session has ended or does not hold the lock named key.
func (c *conn) pause(key string) error {
	if c.key != key {
		return backends.ErrNotHeld
	}
	w := c.watch
	if w == nil {
		return fmt.Errorf("%w: its session has ended", backends.ErrNotHeld)
	}
	c.watch = nil
	w.stop()
	if err := <-w.err; err != nil {
		return fmt.Errorf("%w: its session has ended: %w", backends.ErrNotHeld, err)
	}
	return c.expired()
}

// expired returns an error that wraps ErrNotHeld if the client gave up the lock by its
// own clock. It then also ends the session, so that the server releases the lock.
func (c *conn) expired() error {
	select {
	case <-c.lost:
		c.drop()
		return fmt.Errorf("%w: its session was idle for so long that it may have ended", backends.ErrNotHeld)
	default:
		return nil
	}
}

// kept is called when a statement was answered. It watches the session again, and
// returns an error that wraps ErrNotHeld if the answer came too late.
func (c *conn) kept() error {
	if c.clock != nil && c.left() <= 0 {
		c.lose()
	}
	if err := c.expired(); err != nil {
		return err
	}
	c.resume()
	return nil
}

// forget records that the session no longer holds a lock.
func (c *conn) forget() {
	if c.clock != nil {
		c.clock.Stop()
		c.clock = nil
	}
	if c.watch != nil {
		c.watch.stop()
		<-c.watch.err
		c.watch = nil
	}
	c.key = ""
}

// drop ends the session. The server then releases its lock, even if the client does not
// know whether it was granted.
func (c *conn) drop() {
	if c.key != "" {
		c.forget()
		c.lose()
	}
	if c.pg != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = c.pg.Close(ctx) // the socket is closed even on an error
		c.pg = nil
	}
}

// Check reports whether the session holds the lock, as far as the client knows.
func (c *conn) Check(_ context.Context, key string) (bool, error) {
	if c.key != key {
		return false, nil
	}
	select {
	case <-c.lost:
		return false, nil
	default:
		return true, nil
	}
}

// Lost returns a channel that closes when the client learns of the session's end.
func (c *conn) Lost(string) <-chan struct{} { return c.lost }

func (c *conn) Close() error {
	c.drop()
	return nil
}

// ready prepares an acquire. A session holds at most one lock, since its locks
// would end together.
func (c *conn) ready(ctx context.Context, key string) error {
	if c.key != "" {
		holds, _ := c.Check(ctx, c.key) // never fails
		if holds {
			return backends.Failed(fmt.Errorf("this client still holds %s: advisory locks stack, so a second one would need a second release", c.key))
		}
		c.drop()
	}
	return c.connect(ctx)
}

// millis formats a wait for lock_timeout, where 0 would mean forever.
func millis(wait time.Duration) string {
	return fmt.Sprintf("'%dms'", max(1, wait.Milliseconds()))
}

// refused converts a server error into the outcome of an acquire. It returns ErrBusy if
// the lock was not free in time. Other errors also mean that the acquire had no effect,
// if the session is still alive.
func (c *conn) refused(err error) error {
	e, ok := errors.AsType[*pgconn.PgError](err)
	switch {
	case ok && e.Code == "55P03": // lock_not_available: lock_timeout has passed
		return backends.ErrBusy
	case ok && !strings.EqualFold(e.Severity, "FATAL"):
		return backends.Failed(err)
	}
	c.drop()
	return err
}
