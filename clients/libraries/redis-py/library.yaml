# There is no default lease: state yours with --production-ttl.
manual: https://redis.readthedocs.io/en/stable/lock.html
ecosystem: pypi
package: redis
driver: true
version: 8.2.1
since: 3.1.0
adapter: [../../python/redis_lock.py]
backends: [redis, redis-aof-*]
departures:
  - The lock has a timeout. By default, it never expires.
  - An acquire tries every 10 ms, in place of every 100 ms.
  - The client comes from Redis.from_url, which repeats no command. Redis(host=...) repeats one up to ten times in redis-py 8.
  - socket_timeout is 5 s, as in redis-py 8.2.1, also in versions that have none by default.
expected:
  - property: mutex
    cause: late answer
    calls: [acquire]
    kind: defect
    why: acquire reports success however long the response took, also after the lease has ended.
    source: redis/lock.py and redis/asyncio/lock.py, Lock.acquire
locks:
  - name: redis-py
    summary: redis-py's Lock
    hooks: [redis.lock]
    variants:
      - {name: block, args: [block], summary: "with lock:, which waits without a limit"}
      - {name: retry, args: [retry], summary: the client repeats a failed command three times}
  - name: redis-py-asyncio
    summary: the Lock of redis.asyncio
    hooks: [redis.asyncio.lock]
    since: 4.2.2
    adapter: [redis_py_asyncio.py]
    variants:
      - {name: block, args: [block], summary: "async with lock:, which waits without a limit"}
