# yaml-language-server: $schema=../scenario.schema.json
#
# Claim P7: advisory locks are not replicated. A is frozen, the primary dies, and
# the standby is promoted: nobody has the lock there, and B is granted it. With a
# session lock and a resource elsewhere, A's late write is accepted after B's. With
# the write in the lock's own transaction it cannot be: the transaction died with
# the old primary. The control is no-fault.
name: postgres-failover
summary: PostgreSQL fails over while the holder A is paused. B gets the lock, and then A wakes up and writes
why: |
  After a failover every advisory lock is free at once, whoever had it.
claims: [P7, P2]
clients: [A, B]
backends: [postgres-replicated-session, postgres-replicated-xact]
ttl: 30s
violates: mutex
steps:
  - {client: A, do: acquire}
  - {client: A, do: check}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {fault: failover, on: [postgres-1, postgres-2]}
  - {client: B, do: acquire, within: 10s}
  - {client: B, do: write, value: first-of-B}
  - {client: B, do: release}
  - {heal: pause}
  - {await: A}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {lease: not applicable, token: not applicable, mutex: violated}
    status: violation
    why: nobody could tell A, which was paused
  - without: transaction
    properties: {fence: violated}
    why: the resource knows nothing of the session
  - traits: transaction
    properties: {fence: held}
    why: the late write belongs to a transaction that died with the old primary
