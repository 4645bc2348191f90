summary: BullMQ's job locks
manual: https://docs.bullmq.io/guide/workers/stalled-jobs
ecosystem: npm
package: bullmq
driver: true
version: 6.9.14
since: 5.21.0 # earlier connections may ignore the option url, and go to the default port
with: [ioredis@6.2.0]
adapter: [../../node/bullmq.js]
backends: [redis, redis-aof-*]
lease: 30s # lockDuration
departures:
  - Workers look for stalled jobs four times in a lease, in place of once.
  - A job may stall 100 times, in place of once.
expected: [] # it passes
