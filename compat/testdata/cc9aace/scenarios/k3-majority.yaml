# yaml-language-server: $schema=./scenario.schema.json
#
# Claim K3: the clocks of three of the five servers jump, by two leases, while A
# holds. Its key is gone there, so B finds a majority, although A's lease stands by
# its own clock and by those of the other two servers. The controls are k3-one-node
# and k3-two-nodes: clocks that are wrong on a minority do not break it.
name: k3-majority
summary: The clocks of three of five servers jump while A holds; B is granted the lock at once
why: |
  Five servers instead of one do not help against what happens to a majority of
  them, as when one time server misleads all.
claims: [K3]
clients: [A, B]
backends: [redlock]
violates: lease
ttl: 5s
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: clock, on: [redis-1, redis-2, redis-3], with: {jump: 2 ttl}}
  - {client: B, do: acquire, within: 0s}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: check}
  - {client: A, do: write, value: second-of-A}
  - {heal: clock}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
figures: [regranted-after]
expect:
  - properties: {lease: violated, mutex: violated, fence: violated, token: not applicable}
    status: violation
