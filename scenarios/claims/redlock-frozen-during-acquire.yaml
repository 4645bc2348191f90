# yaml-language-server: $schema=../scenario.schema.json
#
# Claim K2, its first half: a client that is frozen in the middle of its acquire, for
# longer than the lease, sees afterwards that too much time has passed, and does
# not believe that it was granted the lock, although a majority has said so. The
# freeze begins when three of the five servers have answered. The other half is
# redlock-frozen-before-write, the control redlock-short-freeze.
name: redlock-frozen-during-acquire
summary: A is paused in the middle of its acquire, after three of five servers have granted the lock. A wakes up after the lease has expired, and reports that the acquire failed
why: |
  The algorithm looks at the clock after the last answer. That catches every delay
  before that, and none that comes later.
claims: [K2]
clients: [A, B]
backends: [redlock]
ttl: 500ms
nemesis:
  - {fault: pause, on: A, when: acquire, answers: 3, by: A, until: release}
steps:
  - {client: A, do: acquire, within: 0s, queue: true, refused: true}
  - {await: pause}
  - {client: B, do: acquire, within: 3 ttl}
  - {client: B, do: write, value: first-of-B}
  - {client: B, do: release}
  - {await: A}
figures: [freed-after]
expect:
  - properties: {mutex: held, lease: held, fence: held, token: not applicable}
    status: pass
