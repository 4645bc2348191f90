# The adapter sets idle_session_timeout to the lease. By default, the server waits for ever for a holder that hangs.
summary: PostgreSQL's advisory locks through pgx
manual: https://www.postgresql.org/docs/current/explicit-locking.html#ADVISORY-LOCKS
ecosystem: go
package: github.com/jackc/pgx/v5
driver: true
version: 5.12.0
since: 4.0.0
adapter: [../../go/pgx/main.go]
backends: [postgres-session, pgbouncer-*-session]
older:
  - below: 5.0.0
    package: github.com/jackc/pgx/v4
    imports:
      - {from: github.com/jackc/pgx/v5, to: github.com/jackc/pgx/v4}
      - {from: github.com/jackc/pgx/v5/pgconn, to: github.com/jackc/pgconn}
