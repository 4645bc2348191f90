# yaml-language-server: $schema=../scenario.schema.json
#
# Claim R5: a holder that is cut off from Redis outlives its lease. It still
# believes that it holds, another client is granted the lock, and both write to a
# resource that both of them reach. The control is no-fault.
name: redis-holder-cut-off
summary: A is partitioned from Redis while it holds the lock. B gets the lock after A's lease has expired, and both clients write
why: |
  A client that cannot reach the lock service is not told that it lost the lock,
  and its way to the resource may be open all the same.
claims: [R5]
clients: [A, B]
backends: [redis]
violates: mutex
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: partition, on: A, with: {peers: redis}}
  - {client: B, do: acquire, within: 30s}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: write, value: late-of-A}
  - {heal: partition}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {mutex: violated, lease: held, fence: violated, token: not applicable}
    status: violation
    why: the service kept its promise, and nobody told A
