# The adapter turns on go-redis's ContextTimeoutEnabled.
# There is no default lease: state yours with --production-ttl.
summary: bsm/redislock's Lock
manual: https://github.com/bsm/redislock
ecosystem: go
package: github.com/bsm/redislock
version: 0.10.0
since: 0.9.0
with: [github.com/redis/go-redis/v9@9.23.0]
adapter: [../../go/redislock/main.go]
backends: [redis, redis-aof-*, redis-replicated]
