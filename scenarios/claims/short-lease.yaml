# yaml-language-server: $schema=../scenario.schema.json
#
# Claim L3: no lease closes the gap, the choice is only about rates. The same seven
# pauses of holders, of which most are short and one is long, meet a lease of 100ms
# here and another in long-lease; then a holder dies. The short lease is lost
# in three pauses and free soon after the death, the long one is lost in one and
# keeps the lock for longer. The curves are drawn by `lockcheck sweep`. The control
# is contention.
name: short-lease
summary: Clients take turns at a lock with a lease of 100 ms. The scenario pauses the current holder seven times, for 20 to 800 ms each time. Finally, a holder is killed
why: |
  Whoever chooses a lease chooses between two harms, and neither goes away.
claims: [L3]
backends: [redis]
ttl: 100ms
violates: mutex
workload: {clients: 4, check: true, wait: 10s, operations: 40}
nemesis:
  - {fault: pause, on: holder, when: check, nth: 4, for: 20ms}
  - {fault: pause, on: holder, when: check, nth: 8, for: 35ms}
  - {fault: pause, on: holder, when: check, nth: 12, for: 150ms}
  - {fault: pause, on: holder, when: check, nth: 16, for: 25ms}
  - {fault: pause, on: holder, when: check, nth: 20, for: 800ms}
  - {fault: pause, on: holder, when: check, nth: 24, for: 50ms}
  - {fault: pause, on: holder, when: check, nth: 28, for: 200ms}
  - {fault: kill, on: holder, when: grant, nth: 34}
expect:
  - properties: {mutex: violated, lease: held, token: not applicable}
    status: violation
    why: one pause is longer than any lease
