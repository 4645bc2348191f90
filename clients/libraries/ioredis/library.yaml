# There is no default lease: state yours with --production-ttl.
summary: SET NX PX through ioredis, with scripts that compare the value
manual: https://redis.io/docs/latest/commands/set/
ecosystem: npm
package: ioredis
driver: true
version: 6.2.0
adapter: [../../node/ioredis.js]
args: [ioredis-defaults]
backends: [redis, redis-aof-*]
expected:
  - property: mutex
    cause: late answer
    calls: [acquire]
    kind: defect
    why: A plain SET NX reports success however long the response took, also after the lease has ended.
    source: the adapter's acquire, in clients/node/ioredis.js
