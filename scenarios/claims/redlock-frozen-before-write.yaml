# yaml-language-server: $schema=../scenario.schema.json
#
# Claim K2, its other half: the client has been granted the lock, has looked whether
# its validity lasts, and is frozen before it writes. Nothing looks again: B is
# granted the lock and writes, and then A's write is accepted. That A's belief ended
# in time by its own clock (mutex) helps nobody. The control is no-fault.
name: redlock-frozen-before-write
summary: A checks that it holds the lock, and is then paused until its lease has expired. B writes, and A's late write is accepted after B's
why: |
  No check by the client closes the gap between the check and the write, and
  there is no token by which the resource could.
claims: [K2, K7]
clients: [A, B]
backends: [redlock]
violates: fence
ttl: 500ms
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {client: A, do: check}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 5 ttl}
  - {client: B, do: write, value: first-of-B}
  - {heal: pause}
  - {await: A}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {fence: violated, mutex: held, lease: held, token: not applicable}
    status: violation
