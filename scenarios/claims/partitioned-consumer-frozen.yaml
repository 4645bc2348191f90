# yaml-language-server: $schema=../scenario.schema.json
#
# Claim A4: each key has one consumer, by a consumer group of Redis Streams. A is
# frozen, the group rebalances, and B is the key's consumer; A wakes up and writes.
# A partitioned key is a lease by another name: A was told nothing, and a resource
# without a token to compare accepts both. The same story with locks is gc-pause,
# the control no-fault.
name: partitioned-consumer-frozen
summary: The consumer that owns a key is paused, and another consumer takes over the key. Then the first consumer wakes up and writes
why: |
  Partitioning spares the lock in the usual case, and has its hazard in this one.
claims: [A4]
clients: [A, B]
backends: [partitioned]
ttl: 400ms
violates: mutex
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {client: A, do: check}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 3 ttl}
  - {client: B, do: write, value: first-of-B}
  - {heal: pause}
  - {await: A}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {mutex: violated, fence: violated, lease: held, token: not applicable}
    status: violation
    why: the group waited until A was idle for long enough, and nobody told A
