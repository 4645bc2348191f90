summary: redsync's Mutex, on go-redis
manual: https://github.com/go-redsync/redsync
ecosystem: go
package: github.com/go-redsync/redsync/v4
version: 4.18.1
since: 4.12.0
with: [github.com/redis/go-redis/v9@9.24.1]
adapter: [../../go/redsync/main.go]
hooks: [github.com/go-redsync/redsync/v4]
args: [-client-retries]
backends: [redis, redis-aof-*, redlock]
lease: 8s
variants:
  - name: shuffled
    summary: a Mutex shuffles the servers, and waits only for a majority (WithShufflePools, WithFailFast)
    args: [-shuffle]
departures:
  - An acquire tries every 20 ms while it may wait, in place of 32 times with random pauses. TryLock makes the last try.
  - A try may take 25 % of the lease, in place of 5 %.
  - go-redis's ContextTimeoutEnabled is on. By default, go-redis ignores deadlines.
  - Each call has a deadline of 5 s, or of three leases in a replay, in addition to its waiting time.
expected:
  - property: lease
    cause: granted twice
    calls: ["acquire: EVALSHA"]
    kind: defect
    why: All tries of one Lock have the same value, so the delayed clean-up of a refused try deletes the grant of a later try.
    source: mutex.go, lockContext
