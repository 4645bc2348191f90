summary: node-redlock's locks, on ioredis
manual: https://github.com/mike-marcacci/node-redlock
ecosystem: npm
package: redlock
version: 5.0.0-beta.2
since: 4.2.0
with: [ioredis@6.2.0]
adapter: [../../node/redlock5.js]
hooks: [redlock]
imports: [{from: redlock5, to: redlock}]
args: [ioredis-defaults]
backends: [redis, redis-aof-*, redlock]
lease: 5s # there is no default; each lease is that of the manual's example
departures:
  - An acquire tries every 20 ms while it may wait, and a renewal or a release is never repeated. By default, each is repeated ten times, about 200 ms apart.
variants:
  - {name: block, args: [block], summary: "retryCount -1, which waits without a limit"}
older:
  - {below: 5.0.0, adapter: [../../node/redlock.js], lease: 1s}
expected:
  - property: mutex
    cause: late answer
    calls: [acquire]
    kind: defect
    why: acquire returns a lock whose expiration may already have passed.
    source: dist/esm/index.js, Redlock.acquire
  - property: liveness
    cause: holder refused
    calls: [renew]
    kind: defect
    why: &early acquire counts the lease from before its first try, so a lock for which it has waited longer than the lease looks expired at once.
    source: dist/esm/index.js, Redlock.acquire and Redlock.extend
  - property: liveness
    cause: holder refused
    calls: [check]
    may-occur: true
    kind: defect
    why: *early
    source: dist/esm/index.js, Redlock.acquire
