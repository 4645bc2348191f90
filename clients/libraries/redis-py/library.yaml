# The adapter tries every 10 ms in place of 100 ms, and gives all versions a socket timeout of 5 s.
# There is no default lease: state yours with --production-ttl.
summary: redis-py's Lock
manual: https://redis.readthedocs.io/en/stable/lock.html
ecosystem: pypi
package: redis
driver: true
version: 8.2.1
since: 3.1.0
adapter: [../../python/redis_lock.py]
backends: [redis, redis-aof-*]
