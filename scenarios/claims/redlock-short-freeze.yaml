# yaml-language-server: $schema=../scenario.schema.json
#
# The control of redlock-frozen-during-acquire: a freeze at the same moment that is over
# before the lease is. A is granted the lock, and relies on it for so much less.
name: redlock-short-freeze
summary: A is paused in the middle of its acquire, after three of five servers have granted the lock. A wakes up after less than half a lease, and reports that the acquire succeeded
why: |
  It shows that it is the time which passed that has A give up in redlock-frozen-during-acquire,
  and not the freeze.
claims: [K2]
clients: [A, B]
backends: [redlock]
ttl: 1s
nemesis:
  - {fault: pause, on: A, when: acquire, answers: 3, by: A, for: 0.4 ttl}
steps:
  - {client: A, do: acquire, within: 0s, queue: true}
  - {await: A}
  - {client: A, do: write, value: first-of-A}
  - {client: B, do: acquire, within: 0s, refused: true}
  - {client: A, do: release}
figures: [acquire]
expect:
  - properties: {mutex: held, lease: held, fence: held, token: not applicable}
    status: pass
    figures: {validity: ..0.6 ttl}
