# There is no default lease: state yours with --production-ttl.
summary: go-redis's SetNX, with a script that compares and deletes
manual: https://redis.io/docs/latest/commands/set/
ecosystem: go
package: github.com/redis/go-redis/v9
driver: true
version: 9.24.1
since: 8.0.0
adapter: [../../go/goredis/main.go]
backends: [redis, redis-aof-*]
departures:
  - Each call has a deadline of 5 s, or of three leases in a replay, in addition to its waiting time.
older:
  - below: 9.0.0
    package: github.com/go-redis/redis/v8
    imports: [{from: github.com/redis/go-redis/v9, to: github.com/go-redis/redis/v8}]
expected:
  - property: mutex
    cause: late answer
    calls: [acquire]
    kind: defect
    why: A plain SetNX reports success however long the response took, also after the lease has ended.
    source: the adapter's Acquire, in clients/go/goredis/main.go
