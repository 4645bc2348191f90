summary: mongodb-lock, whose locks expire by the clients' clocks
manual: https://github.com/chilts/mongodb-lock
ecosystem: npm
package: mongodb-lock
version: 1.0.1
with: [mongodb@3.7.4]
adapter: [../../node/mongodb-lock.js]
hooks: [mongodb-lock]
server: mongodb
lease: 30s
expected:
  - property: lease
    cause: granted twice
    calls: [no call]
    kind: defect
    why: Each client dates and expires locks by its own clock, so one whose clock is ahead takes a held lock.
    source: mongodb-lock.js, Lock.prototype.acquire
  - property: mutex
    cause: late answer
    calls: [acquire]
    kind: defect
    why: acquire reports success however long the response took, also after the lease has ended.
    source: mongodb-lock.js, Lock.prototype.acquire
