# yaml-language-server: $schema=../scenario.schema.json
#
# Claim E4: the session of an etcd client keeps its lease alive in the background,
# and a partition delays that until the lease ends. Its session's done signal is
# an order to stop, but it cannot call back a write that is on its way: A sends
# one in good time, which arrives when the partition heals, after B's. Fencing
# covers that window. That a pause does the same shows gc-pause; the control is
# no-fault.
name: etcd-holder-cut-off
summary: A is partitioned from the servers while it holds the lock, so it cannot renew its lease. B gets the lock, and then A's late write arrives
why: |
  Leases that renew themselves are lost too, and the notice of that is no
  protection for writes that are under way.
claims: [E4]
clients: [A, B]
backends: [etcd]
violates: fence
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: partition, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 30s}
  - {client: B, do: write, value: first-of-B}
  - {heal: partition}
  - {await: A}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {lease: held, token: held, fence: violated}
    why: |
      A resource that does not compare tokens accepts A's late write. Whether A
      knew of its loss before B was granted the lock, and so mutex, is chance.
  - resources: unfenced
    status: violation
  - resources: [fenced, postgres]
    properties: {fence: held}
    why: the late write carries the older create revision
