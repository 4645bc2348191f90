# yaml-language-server: $schema=../scenario.schema.json
#
# Claim P2: the write is in the lock's transaction. A is frozen before its write,
# and its session is ended on the server; B is granted the lock, writes, and
# commits. A wakes up, sends its write and its commit, and neither can take effect:
# the transaction is gone. With a session lock and a resource that is elsewhere,
# the same write is accepted. The control is no-fault.
name: postgres-session-terminated
summary: The server ends the session of the holder A while A is paused. B gets the lock and writes. Then A wakes up and writes
why: |
  It is the one lock here that needs no token to be safe, as long as what it
  protects is in its database.
claims: [P2, L1]
clients: [A, B]
backends: [postgres-session, postgres-xact, pgbouncer-transaction-xact]
ttl: 30s
violates: fence
steps:
  - {client: A, do: acquire}
  - {client: A, do: check}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {fault: terminate-session, on: [postgres, A]}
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
    why: the late write belongs to a transaction that ended with its session
