summary: BullMQ's job locks
manual: https://docs.bullmq.io/guide/workers/stalled-jobs
ecosystem: npm
package: bullmq
driver: true
version: 6.9.14
since: 5.21.0 # earlier connections may ignore the option url, and go to the default port
with: [ioredis@6.2.0]
adapter: [../../node/bullmq.js]
hooks: [bullmq/dist/cjs/classes/lock-manager.js, bullmq/dist/esm/classes/lock-manager.js]
backends: [redis, redis-aof-*]
lease: 30s # lockDuration
departures:
  - Workers look for stalled jobs four times in a lease, in place of once.
  - A job may stall 100 times, in place of once.
expected:
  - property: liveness
    cause: freed late
    calls: [no call]
    may-occur: true
    kind: limit
    why: A job whose lock has expired stays active until two checks for stalled jobs have seen it, and only a running worker checks.
    source: commands/moveStalledJobsToWait-9.lua
  - property: mutex
    cause: late answer
    calls: [acquire]
    may-occur: true
    kind: defect
    why: A worker starts its job however long the response took, also after the job's lock has expired.
    source: classes/worker.js, Worker.processJob
