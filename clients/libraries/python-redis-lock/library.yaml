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
departures:
  - The lock has an expiry. By default, it never expires.
  - The client comes from Redis.from_url, which repeats no command. Redis(host=...) repeats one up to ten times in redis-py 8.
locks:
  - name: python-redis-lock
    summary: python-redis-lock's Lock, with an expiry
    expected: [] # it passes
  - name: python-redis-lock-auto-renewal
    summary: python-redis-lock's Lock, with auto_renewal
    args: [auto-renewal]
    expected: [] # it passes
