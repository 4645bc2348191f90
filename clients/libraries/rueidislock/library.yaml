summary: rueidis's Locker
manual: https://github.com/redis/rueidis/tree/main/rueidislock
ecosystem: go
package: github.com/redis/rueidis
driver: true
version: 1.0.80
adapter: [../../go/rueidislock/main.go]
hooks: [github.com/redis/rueidis/rueidislock]
backends: [redis, redis-aof-*]
lease: 5s # KeyValidity
variants:
  - name: majority
    summary: a lock needs two of three keys, and NoLoopTracking is off, as by default
    args: [-majority]
departures:
  - A wait whose time is up ends with one TryWithContext.
  - A try may take a quarter of the lease, in place of 20 ms (TryNextAfter).
  - KeyMajority is 1 in place of 2, and NoLoopTracking is on, as in the manual's example for one server.
expected:
  - property: mutex
    cause: held on while cut off
    calls: [no call]
    kind: defect
    why: A renewal times out at the end of the new lease, and not of the present one, so a partitioned holder stops half a lease late.
    source: rueidislock/lock.go, monitoring in locker.try
  - property: lease
    cause: granted twice
    calls: [no call]
    kind: defect
    why: The key expires at a time from the client's clock (PXAT), so a holder whose clock is behind loses its lock early.
    source: rueidislock/lock.go, locker.try and locker.acquire
  - property: liveness
    cause: no progress
    calls: [no call]
    may-occur: true
    kind: defect
    why: The goroutine of a refused try may run before the refusal is counted. It then removes the waiter's gate, so that no release wakes the waiter.
    source: rueidislock/lock.go, monitoring and failures in locker.try
