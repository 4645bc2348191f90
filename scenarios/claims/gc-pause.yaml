# yaml-language-server: $schema=../scenario.schema.json
#
# The double holder. A process that holds a lock is stopped by a garbage
# collection, a page fault, a hypervisor: for longer than its lease. The service
# frees the lock, as it promised, and grants it to another client. The first one
# wakes up, has just checked that it holds, and writes.
#
# It exists for claims L1 (a frozen holder wakes up still believing), L2
# (checking before the write does not help), L4 (a resource that compares tokens
# stops the stale write), L5 (one that does not compare accepts it), P1 (a
# session lock ends with its session) and P2 (a write in the lock's own
# transaction can never commit once the session is gone).
name: gc-pause
summary: A holder is paused past its lease; a second client gets the lock; the first one's late write follows
why: |
  No lease is long enough to rule this out, and no check by the client closes
  the gap between the check and the write: only the resource can.
claims: [L1, L2, L4, L5, P1, P2]
clients: [A, B]
violates: mutex

steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {client: A, do: check}
  - {fault: pause, on: A}
  # Sent to a process that cannot run: it leaves when A thaws.
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 30s}
  - {client: B, do: write, value: first-of-B}
  - {heal: pause}
  - {await: A}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}

expect:
  - properties: {mutex: violated, fence: violated}
    status: violation
    why: A was told nothing of its loss, and a resource that cannot compare accepts any write
  - traits: lease
    properties: {lease: held}
    why: the service waited for the lease to end before it granted the lock again
  - without: lease
    properties: {lease: not applicable}
  - traits: token
    properties: {token: held}
  - without: token
    properties: {token: not applicable}
  - traits: deadline
    properties: {mutex: held}
    why: A stopped relying on the lock when its deadline passed; the late write had left before
  - traits: token
    resources: [fenced, fenced-reads, postgres]
    properties: {fence: held}
    why: the late write carries the older token and is rejected
  - traits: transaction
    resources: postgres
    properties: {fence: held}
    why: the late write belongs to a transaction that ended with its session
