# The adapter sets idle_session_timeout to the lease. By default, the server waits for ever for a holder that hangs.
summary: PostgreSQL's advisory locks through psycopg2
manual: https://www.postgresql.org/docs/current/explicit-locking.html#ADVISORY-LOCKS
ecosystem: pypi
package: psycopg2-binary
driver: true
version: 2.9.13
used-as: [psycopg2]
adapter: [../../python/postgres_lock.py]
backends: [postgres-session, pgbouncer-*-session]
