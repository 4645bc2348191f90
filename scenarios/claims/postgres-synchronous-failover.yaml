# yaml-language-server: $schema=../scenario.schema.json
#
# The counterpart of postgres-lease-failover, with a synchronous standby. While the standby
# is cut off, the primary confirms no grant. So the standby, once promoted, knows every token
# that a client has got.
name: postgres-synchronous-failover
summary: The synchronous standby is partitioned from the primary, so A's acquire cannot succeed. The standby then takes over, and no fencing token is issued twice
why: |
  Synchronous replication forgets no grant, but gives none while the standby is away.
claims: [P7]
clients: [A, B]
backends: [postgres-synchronous-lease]
ttl: 10s

steps:
  - {client: B, do: acquire, within: 0s}
  - {client: B, do: release}
  - {fault: partition, on: postgres-1, with: {peers: postgres-2, mode: drop}}
  - {client: A, do: acquire, within: 0s, may_fail: true}
  - {client: A, do: write, value: first-of-A}
  - {fault: failover, on: [postgres-1, postgres-2]}
  - {client: B, do: acquire, within: 0.5 ttl}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: write, value: second-of-A}
  - {client: B, do: release, may_fail: true}

expect:
  - properties: {lease: held, mutex: held, token: held, fence: held}
    status: pass
