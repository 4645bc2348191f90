# yaml-language-server: $schema=../scenario.schema.json
#
# https://github.com/lukas-krecan/ShedLock/issues/2583, "Redis Lock implementation do
# not account for race-conditions" (2025). Unlock and extension of its Redis provider
# did not compare the owner: a task took 31 s of a lease of 30 s, another one had the
# lock by then, and the late unlock freed that.
#
# Kind K9, no check of the owner. The track record runs a mutant with that flaw, and
# ShedLock itself. The fix was a value of each attempt's own and a script that compares;
# the control has that. That A still believes when B is granted the lock is no fault of
# the release, so `mutex` is violated with both.
name: bug-shedlock-2583
summary: A's lease expires, and B gets the lock. A's late release then frees B's lock, so C gets the lock too
why: |
  A client that is late must not take the lock from another.
claims: [lukas-krecan/ShedLock#2583]
clients: [A, B, C]
backends: [redis]
ttl: 2s
violates: release
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  # Frozen, it does not renew: the task takes longer than its lease.
  - {fault: pause, on: A}
  - {client: B, do: acquire, within: 3 ttl}
  - {client: B, do: write, value: first-of-B}
  - {heal: pause}
  - {client: A, do: release, may_fail: true}
  - {client: C, do: acquire, within: 0s, may_fail: true}
  - {client: C, do: write, value: first-of-C, may_fail: true}
  - {client: B, do: release, may_fail: true}
  - {client: C, do: release, may_fail: true}
expect:
  - properties: {lease: held, release: held}
  - locks: correct-redis
    properties: {mutex: violated}
    why: A was paused, and believed until it ran again
  - locks: release-without-owner-check
    properties: {release: violated, lease: violated, mutex: violated}
    status: violation
    why: the DEL of A deleted the key of B
