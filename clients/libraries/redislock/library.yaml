# There is no default lease: state yours with --production-ttl.
summary: bsm/redislock's Lock
manual: https://github.com/bsm/redislock
ecosystem: go
package: github.com/bsm/redislock
version: 0.10.0
since: 0.9.0
with: [github.com/redis/go-redis/v9@9.24.1]
adapter: [../../go/redislock/main.go]
hooks: [github.com/bsm/redislock]
backends: [redis, redis-aof-*, redis-replicated]
variants:
  - name: exponential
    summary: the pauses of a waiter grow (ExponentialBackoff)
    args: [-exponential]
departures:
  - go-redis's ContextTimeoutEnabled is on. By default, go-redis ignores deadlines.
  - Each call has a deadline of 5 s, or of three leases in a replay, in addition to its waiting time. Without one, Obtain takes the lease as its deadline.
expected:
  - property: mutex
    cause: late answer
    calls: [acquire]
    kind: defect
    why: Obtain reports success however long the response took, also after the lease has ended.
    source: redislock.go, ObtainMulti
