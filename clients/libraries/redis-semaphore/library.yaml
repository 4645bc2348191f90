manual: https://github.com/swarthy/redis-semaphore
ecosystem: npm
package: redis-semaphore
version: 5.8.0
since: 5.2.0 # earlier versions ignore acquireAttemptsLimit, and try for 10 s
with: [ioredis@6.2.0]
adapter: [../../node/redis-semaphore.js]
backends: [redis, redis-aof-*]
lease: 10s # lockTimeout
departures:
  - An acquire tries for as long as lockcheck lets it wait. By default, it tries for 10 s.
  - onLockLost tells the holder. By default, it throws.
older:
  - {below: 5.8.0, with: [ioredis@5.11.1]}
variants:
  - {name: block, args: [block], summary: "acquire() without a limit"}
  - {name: no-refresh, args: [no-refresh], summary: "refreshInterval 0, so that nothing renews the lease"}
locks:
  - name: redis-semaphore
    summary: redis-semaphore's Mutex
    hooks: [redis-semaphore/lib/Lock.js, redis-semaphore/lib/RedisMutex.js, redis-semaphore/lib/mutex]
    expected:
      - property: mutex
        cause: held on while cut off
        calls: [no call]
        kind: defect
        why: A loss is reported only when a renewal returns, and no timer watches the lease meanwhile.
        source: lib/Lock.js, _processRefresh
      - property: mutex
        cause: late answer
        calls: [acquire]
        kind: defect
        why: tryAcquire reports success however long the response took, also after the lease has ended.
        source: lib/Lock.js, tryAcquire
      - property: liveness
        cause: crashed
        calls: [no call]
        kind: defect
        why: Nothing catches the error of a renewal, so Node ends the process.
        source: lib/Lock.js, _processRefresh and _startRefresh
  - name: redis-semaphore-permits
    summary: redis-semaphore's Semaphore, with two permits
    hooks: [redis-semaphore/lib/Lock.js, redis-semaphore/lib/RedisSemaphore.js, redis-semaphore/lib/semaphore]
    args: [semaphore, "2"]
    expected:
      - property: mutex
        cause: held on while cut off
        calls: [no call]
        kind: defect
        why: A loss is reported only when a renewal returns, and no timer watches the lease meanwhile.
        source: lib/Lock.js, _processRefresh
      - property: mutex
        cause: late answer
        calls: [acquire]
        kind: defect
        why: tryAcquire reports success however long the response took, also after the lease has ended.
        source: lib/Lock.js, tryAcquire
      - property: lease
        cause: too many holders
        calls: [no call]
        kind: limit
        why: Each client dates and expires permits by its own clock, so the clocks must differ by less than lockTimeout.
        source: lib/semaphore/acquire/index.js, acquireSemaphore, and the README under "Semaphore"
      - property: mutex
        cause: too many holders
        calls: [no call]
        may-occur: true
        kind: limit
        why: A holder whose clock is behind loses its permit at once, and believes in that permit until its next renewal.
        source: lib/semaphore/acquire/index.js, acquireSemaphore, and the README under "Semaphore"
      - property: mutex
        cause: not renewed
        calls: [no call]
        may-occur: true
        kind: limit
        why: A holder whose clock is behind dates its renewals in the past, so the other clients expire its permit.
        source: lib/semaphore/refresh/index.js, refreshSemaphore, and the README under "Semaphore"
      - property: liveness
        cause: crashed
        calls: [no call]
        kind: defect
        why: Nothing catches the error of a renewal, so Node ends the process.
        source: lib/Lock.js, _processRefresh and _startRefresh
