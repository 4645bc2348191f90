summary: goose's table locker for migrations
manual: https://github.com/pressly/goose
ecosystem: go
package: github.com/pressly/goose/v3
driver: true
version: 3.30.2
since: 3.26.0
with: [github.com/jackc/pgx/v5@5.14.1]
adapter: [../../go/goose/main.go]
hooks: [github.com/pressly/goose/v3/lock]
backends: [postgres-lease, postgres-async-commit-lease]
lease: 30s
ttl: 1s
departures:
  - An acquire tries every 20 ms, in place of every 5 s.
  - A release is repeated once after 20 ms, in place of every 2 s for a minute.
  - The pool keeps 16 idle connections, in place of 2.
  - Each call has a deadline of 5 s, or of three leases in a replay, in addition to its waiting time.
expected:
  - property: mutex
    cause: late answer
    calls: [acquire]
    kind: defect
    why: Lock reports success however long the response took, also after the lease has ended.
    source: lock/internal/table/locker.go, Locker.Lock
