# yaml-language-server: $schema=../scenario.schema.json
#
# Claim E7: leadership in an etcd election is a key with a lease, as the mutex is, and
# has the same hazards. The leader is frozen for longer than its lease, another one
# is elected, and the first one's late write is accepted unless the resource compares
# create revisions. The control is no-fault.
name: etcd-elected-leader-frozen
summary: A wins an election, and is paused until its lease has expired. B is elected, and then A wakes up and writes
why: |
  "There is one leader" is the same promise as "one client holds the lock", and
  it is broken in the same way.
claims: [E7]
clients: [A, B]
backends: [etcd-election]
resources: [unfenced, fenced]
violates: mutex
ttl: 1s
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {client: A, do: check}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 10 ttl}
  - {client: B, do: write, value: first-of-B}
  - {heal: pause}
  - {await: A}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
figures: [freed-after]
expect:
  - properties: {mutex: violated, lease: held, token: held}
    status: violation
  - resources: unfenced
    properties: {fence: violated}
  - resources: fenced
    properties: {fence: held}
    why: the late write carries the older create revision and is rejected
