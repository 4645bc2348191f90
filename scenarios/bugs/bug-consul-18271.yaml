# yaml-language-server: $schema=../scenario.schema.json
#
# https://github.com/hashicorp/consul/issues/18271, "api.Lock fails to notice lock has been
# lost for minutes when partitioned" (2023, open). The lock of the client library renews
# a session; errors of renewals are only logged, and the monitor waits for an answer that
# never comes. So a holder that is cut off acts on for minutes, though it could know after
# one TTL that it may have lost the lock. consul#1843 is of the same kind.
#
# Kind K2, a holder that is cut off. No adapter uses api.Lock; the client is a mutant
# whose renewals fail and are logged, on Redis. All packets are dropped, so that no
# connection breaks. The control counts its lease by its own clock and sends a notice.
name: bug-consul-18271
summary: A is partitioned from the server while it holds the lock. B gets the lock, and A still acts as the holder
why: |
  A client that hears nothing from the service can still read its own clock.
claims: [hashicorp/consul#18271, hashicorp/consul#1843]
clients: [A, B]
backends: [redis]
ttl: 600ms
violates: mutex
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: partition, on: A, with: {peers: servers, mode: drop}}
  - {client: B, do: acquire, within: 5 ttl}
  - {client: B, do: write, value: first-of-B}
  - {client: B, do: renew}
  # It answers whether it believes that it holds.
  - {client: A, do: check, may_fail: true}
  - {client: B, do: write, value: second-of-B}
  - {heal: partition}
  - {client: B, do: release}
expect:
  - properties: {mutex: held, lease: held}
    status: pass
  - locks: redis
    properties: {mutex: violated, lease: held}
    status: violation
    why: the plain client has no deadline of its own, and asks only when it checks
  - locks: loss-only-logged
    properties: {mutex: violated, lease: held}
    status: violation
    why: Redis kept its promise; A was not told that its lease was over
