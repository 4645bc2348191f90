# For short leases, the adapter tries every 20 ms, and a try may take 25 % of the lease in place of 5 %.
# It turns on go-redis's ContextTimeoutEnabled.
summary: redsync's Mutex, on go-redis
manual: https://github.com/go-redsync/redsync
ecosystem: go
package: github.com/go-redsync/redsync/v4
version: 4.18.1
since: 4.12.0
with: [github.com/redis/go-redis/v9@9.23.0]
adapter: [../../go/redsync/main.go]
args: [-client-retries]
backends: [redis, redis-aof-*, redlock]
lease: 8s
