# The adapter turns off ioredis's retries, and gives commands a timeout of 5 s.
# There is no default lease: state yours with --production-ttl.
summary: SET NX PX through ioredis, with scripts that compare the value
manual: https://redis.io/docs/latest/commands/set/
ecosystem: npm
package: ioredis
driver: true
version: 5.11.1
adapter: [../../node/ioredis.js]
backends: [redis, redis-aof-*]
