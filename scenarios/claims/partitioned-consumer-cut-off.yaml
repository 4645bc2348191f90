# yaml-language-server: $schema=../scenario.schema.json
#
# Claim A4 under a partition: the consumer of a key is cut off from the group and not
# from the resource. The key goes to B, and both write. The same story with a lock is
# redis-holder-cut-off, the control no-fault.
name: partitioned-consumer-cut-off
summary: The consumer that owns a key is partitioned from Redis. Another consumer takes over the key, and both consumers write
why: |
  A consumer that cannot reach its group does not know that it has lost its keys.
claims: [A4]
clients: [A, B]
backends: [partitioned]
ttl: 400ms
violates: mutex
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: partition, on: A, with: {peers: redis}}
  - {client: B, do: acquire, within: 3 ttl}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: write, value: late-of-A}
  - {heal: partition}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {mutex: violated, fence: violated, lease: held, token: not applicable}
    status: violation
    why: the group waited until A was idle for long enough, and nobody told A
