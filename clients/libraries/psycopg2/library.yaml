summary: PostgreSQL's advisory locks through psycopg2
manual: https://www.postgresql.org/docs/current/explicit-locking.html#ADVISORY-LOCKS
ecosystem: pypi
package: psycopg2-binary
driver: true
version: 2.9.13
used-as: [psycopg2]
adapter: [../../python/postgres_lock.py]
backends: [postgres-session, pgbouncer-*-session]
departures:
  - The connection is in autocommit mode.
  - An unlock that fails closes the connection, whose session would keep the lock.
variants:
  - {name: block, args: [block], summary: "pg_advisory_lock, which waits without a limit"}
expected: [] # it passes
