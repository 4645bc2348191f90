# yaml-language-server: $schema=../scenario.schema.json
#
# https://minhle.xyz/blog/distributed-lock-gc-pause-ttl-fencing-tokens, "The Lock That Held
# Two Owners: A GC Pause Versus a Redis TTL" (2026). Workers that pay out take a lock by SET
# NX PX. A collection of garbage stopped one for longer than its lease; another took the
# lock cleanly; the first one woke up and finished its batch, and eleven accounts were
# paid twice. The log of Redis has nothing of it.
#
# Kind K1, a pause. Run with bsm/redislock v0.9.4, which sends the same SET, on Redis
# 7.0.15, and a resource that compares nothing. Redis keeps its promise, so `lease` is
# held. The fix that the report names is a fencing token that the resource compares:
# the control has one. It cannot keep A from believing while it is frozen, so `mutex` is
# violated there too; but A's late write is rejected.
name: bug-minhle-gc-pause
summary: A is paused until its lease has expired. B gets the lock and writes. Then A wakes up and writes
why: |
  No lease is long enough, and nothing that the lock's server logs looks wrong.
claims: [minhle.xyz GC pause versus a Redis TTL]
clients: [A, B]
backends: [redis]
resources: [unfenced, fenced]
ttl: 1s
violates: fence
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 5 ttl}
  - {client: B, do: write, value: first-of-B}
  - {heal: pause}
  - {await: A}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {mutex: violated, lease: held, fence: violated}
    status: violation
    why: A cannot know while it is paused, and no token tells the resource
  - resources: fenced
    locks: correct-redis
    properties: {mutex: violated, token: held, fence: held}
    why: the late write carries the older token and is rejected
