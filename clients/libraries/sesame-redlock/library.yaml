summary: using() of @sesamecare-oss/redlock
manual: https://github.com/sesamecare/redlock
ecosystem: npm
package: "@sesamecare-oss/redlock"
version: 1.4.0
with: [ioredis@6.2.0]
adapter: [../../node/sesame-redlock.js]
hooks: ["@sesamecare-oss/redlock"]
backends: [redis, redis-aof-*, redlock]
lease: 5s # there is no default; this is the manual's example
departures:
  - The lease is renewed when half of it is left, in place of 500 ms.
  - retryCount is 0, in place of 10.
variants:
  - {name: retry, args: [retry], summary: a retryCount that fills the wait with a try every 20 ms}
expected:
  - property: mutex
    cause: held on while cut off
    calls: [no call]
    kind: defect
    why: The work is aborted only when a renewal returns, and no timer watches the lease meanwhile.
    source: build/index.js, extend in Redlock.using
  - property: mutex
    cause: late answer
    calls: [acquire]
    kind: defect
    why: using starts the work on a lock whose expiration may already have passed.
    source: build/index.js, Redlock.acquire and Redlock.using
  - property: hold
    cause: notice after release
    calls: [no call]
    may-occur: true
    kind: defect
    why: If the work ends during a renewal, that renewal sets a timer that nobody clears, and the timer aborts the signal after the release.
    source: &timer build/index.js, extend and the finally block in Redlock.using
  - property: hold
    cause: lost without a fault
    calls: [no call]
    may-occur: true
    kind: defect
    why: If the work ends during a renewal, a leftover timer aborts its signal later, when the client may hold the same lock again.
    source: *timer
