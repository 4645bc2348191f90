package postgres

import (
	"context"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/backends"
)

func init() {
	open := func(args derive) opener {
		return func(ctx context.Context, c backends.Config) (backends.Client, error) {
			n, err := newConn(ctx, c, args)
			if err != nil {
				return nil, err
			}
			// The version looks like "13.4 (Debian 13.4-1)".
			version, major := n.pg.ParameterStatus("server_version"), 0
			if _, err := fmt.Sscanf(version, "%d", &major); err == nil && major < 14 {
				n.drop()
				return nil, fmt.Errorf("this lock needs idle_session_timeout of PostgreSQL 14 or later, but the server is %s: upgrade it, or test postgres-xact or postgres-lease", version)
			}
			return &session{n}, nil
		}
	}
	const summary = "a session-level advisory lock in PostgreSQL"
	traits := []string{backends.Session}
	register("session", backends.Backend{Summary: summary, Traits: traits, Open: open(twoIntegers), Observe: observe, Default: 2, Cancellable: true})
	backends.RegisterAlias("postgres", "postgres-session")
	backends.RegisterAlias("postgresql", "postgres-session")
	backends.RegisterAlias("postgres-replicated", "postgres-replicated-session")
	backends.RegisterAlias("postgres-synchronous", "postgres-synchronous-lease")
	backends.RegisterAlias("pgbouncer", "pgbouncer-transaction-xact")
	registerAt("postgres-session-bigint", "", single, backends.Backend{Summary: summary + ", with a single `bigint` as its key", Traits: traits, Open: open(bigint)})
	registerAt("postgres-session-hashtext", "", single, backends.Backend{Summary: summary + ", with `hashtext(name)` as its key, so that two names can get the same key", Traits: traits, Open: open(hashtext)})
	registerPooled("session", "session", backends.Backend{Summary: summary, Traits: traits, Open: open(twoIntegers)})
}

// session is a client that uses session-level advisory locks.
type session struct{ *conn }

func (s *session) Acquire(ctx context.Context, key string, wait time.Duration) (backends.Grant, error) {
	if err := s.ready(ctx, key); err != nil {
		return backends.Grant{}, err
	}
	// The statements are sent in one message, which makes them one implicit
	// transaction. If the lock is not granted in time, the settings are rolled back.
	sql := fmt.Sprintf("SET idle_session_timeout = %s; SELECT pg_try_advisory_lock(%s)", s.idle(), s.args(key))
	if wait > 0 {
		sql = fmt.Sprintf("SET idle_session_timeout = %s; SET lock_timeout = %s; SELECT pg_advisory_lock(%s)", s.idle(), millis(wait), s.args(key))
	}
	got, _, err := s.exec(ctx, sql)
	if err != nil {
		return backends.Grant{}, s.giveUp(ctx, key, err)
	}
	if got == "f" {
		// The server must not end a waiting session for being idle.
		if _, _, err := s.exec(ctx, "SET idle_session_timeout = 0"); err != nil {
			s.drop()
		}
		return backends.Grant{}, backends.ErrBusy
	}
	return backends.Grant{}, s.granted(ctx, key)
}

// giveUp ends an acquire that failed with err. The server may have granted the lock just as the
// statement timed out, and the lock of a session survives the error.
func (s *session) giveUp(ctx context.Context, key string, err error) error {
	if err = s.refused(err); !backends.IsFailed(err) {
		return err // the session has ended, and its lock with it
	}
	if _, _, failed := s.exec(ctx, fmt.Sprintf("SELECT pg_advisory_unlock(%s)", s.args(key))); failed != nil {
		s.drop()
		return fmt.Errorf("%v; unlocking afterwards also failed: %w", err, failed)
	}
	return err
}

// Renew shows the server that the session is not idle.
func (s *session) Renew(ctx context.Context, key string) (backends.Grant, error) {
	if err := s.pause(key); err != nil {
		return backends.Grant{}, err
	}
	if _, _, err := s.exec(ctx, "SELECT 1"); err != nil {
		s.drop()
		return backends.Grant{}, err
	}
	return backends.Grant{}, s.kept()
}

func (s *session) Release(ctx context.Context, key string) error {
	if err := s.pause(key); err != nil {
		s.forget()
		return err
	}
	s.forget()
	had, _, err := s.exec(ctx, fmt.Sprintf("SET idle_session_timeout = 0; SELECT pg_advisory_unlock(%s)", s.args(key)))
	if err != nil {
		s.drop() // this also releases the lock, once the server notices
		return err
	}
	if had != "t" {
		return backends.ErrNotHeld
	}
	return nil
}
