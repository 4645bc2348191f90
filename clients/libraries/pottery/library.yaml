manual: https://github.com/brainix/pottery#redlock
ecosystem: pypi
package: pottery
version: 3.0.1
since: 1.0.0
with: [redis@8.2.1, mmh3@5.3.2, typing_extensions@4.16.0]
adapter: [pottery_redlock.py]
backends: [redis, redis-aof-*, redlock]
lease: 10s # auto_release_time
departures:
  - The client comes from Redis.from_url, which repeats no command. Redis(host=...) repeats one up to ten times in redis-py 8.
older:
  - {below: 3.0.1, with: [redis@4.6.0, mmh3@5.3.2, typing_extensions@4.16.0]}
  - {below: 2.0.0, with: [redis@3.5.3, mmh3@5.3.2, typing_extensions@4.16.0]}
expected:
  - property: liveness
    cause: holder refused
    calls: [renew]
    kind: limit
    why: A lock may be extended num_extensions times, by default three.
    source: pottery/redlock.py, Redlock.extend and the docstring of Redlock.__init__; AIORedlock does the same
locks:
  - name: pottery
    summary: pottery's Redlock, which allows three renewals
    hooks: [pottery.redlock, pottery.executor]
    variants:
      - {name: block, args: [block], summary: "with lock:, which waits without a limit"}
  - name: pottery-asyncio
    summary: pottery's AIORedlock, which allows three renewals
    hooks: [pottery.aioredlock]
    since: 3.0.1
    adapter: [pottery_asyncio.py]
    variants:
      - {name: block, args: [block], summary: "async with lock:, which waits without a limit"}
