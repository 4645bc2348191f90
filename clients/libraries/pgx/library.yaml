summary: PostgreSQL's advisory locks through pgx
manual: https://www.postgresql.org/docs/current/explicit-locking.html#ADVISORY-LOCKS
ecosystem: go
package: github.com/jackc/pgx/v5
driver: true
version: 5.14.1
since: 4.0.0
adapter: [../../go/pgx/main.go]
backends: [postgres-session, pgbouncer-*-session]
departures:
  - A wait is limited by lock_timeout, and one that times out is followed by an unlock.
  - An unlock that fails closes the connection, whose session would keep the lock.
  - Each call has a deadline of 5 s, or of three leases in a replay, in addition to its waiting time.
older:
  - below: 5.0.0
    package: github.com/jackc/pgx/v4
    imports:
      - {from: github.com/jackc/pgx/v5, to: github.com/jackc/pgx/v4}
      - {from: github.com/jackc/pgx/v5/pgconn, to: github.com/jackc/pgconn}
expected: [] # it passes
