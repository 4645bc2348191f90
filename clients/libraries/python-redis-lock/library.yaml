manual: https://python-redis-lock.readthedocs.io/en/latest/usage.html
ecosystem: pypi
package: python-redis-lock
version: 4.0.1
since: 3.0.0
with: [redis@8.2.1]
adapter: [python_redis_lock.py]
backends: [redis, redis-aof-*]
lease: 60s # by default a lock never expires; this is expire in the manual's example
ttl: 1s
hooks: [redis_lock]
departures:
  - The lock has an expiry. By default, it never expires.
  - The client comes from Redis.from_url, which repeats no command. Redis(host=...) repeats one up to ten times in redis-py 8.
locks:
  - name: python-redis-lock
    summary: python-redis-lock's Lock, with an expiry
    expected: [] # it passes
    variants:
      - name: no-expiry
        args: [no-expiry, block]
        summary: "with lock: and no expiry, as by default"
        expected:
          - property: liveness
            cause: never freed
            calls: [no call, acquire, release, "acquire: SET", "release: EVALSHA"]
            kind: limit
            why: Without an expiry, the lock stays for ever if its holder dies, or if the grant or the release is lost.
            source: the README, under "Troubleshooting"
          - &timeout
            property: errors
            cause: exception redis.exceptions.TimeoutError
            calls: [acquire]
            may-occur: true
            kind: defect
            why: A waiter's BLPOP lasts for a lease, or for ever without one, and redis-py 8 gives up on a reply after 5 s.
            source: redis_lock/__init__.py, blpop_timeout in Lock.acquire
      - name: reuse
        args: [reuse]
        summary: a thread uses one Lock for all its acquires
  - name: python-redis-lock-auto-renewal
    summary: python-redis-lock's Lock, with auto_renewal
    args: [auto-renewal]
    expected: [] # it passes
    variants:
      - {name: block, args: [block], summary: "with lock:, which waits without a limit", expected: [*timeout]}
      - name: reuse
        args: [reuse]
        summary: a thread uses one Lock for all its acquires
        expected:
          - property: liveness
            cause: endless errors
            calls: [acquire]
            kind: defect
            why: &started A Lock whose renewal thread has died still refers to that thread, so each later acquire takes the key and then throws.
            source: &stop redis_lock/__init__.py, Lock._stop_lock_renewer and Lock._start_lock_renewer
          - property: errors
            cause: exception redis_lock.AlreadyStarted
            calls: [acquire]
            may-occur: true
            kind: defect
            why: *started
            source: *stop
