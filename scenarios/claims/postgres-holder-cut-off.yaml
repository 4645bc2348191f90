# yaml-language-server: $schema=../scenario.schema.json
#
# Claim P6, tested with a proxy: the client of a session lock is cut off, and the
# server keeps its session, and with it the lock, until something other than the
# network ends it. Here that is the server's limit for idle sessions, which
# lockcheck's client sets to the TTL. The client knows that and gives up in time, but its
# last write is still on its way, and arrives after B's. TCP keepalives could also end the
# session, but not here: the proxy answers them. postgres-packets-dropped tests them. The control
# is no-fault.
name: postgres-holder-cut-off
summary: The holder of a session-level lock is partitioned from the server. The lock becomes free when the server ends the idle session
why: |
  A session lock has no lease. If its client disappears, only a timeout on the server frees it.
claims: [P6]
clients: [A, B]
backends: [postgres-session]
violates: fence
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: partition, on: A, with: {peers: "postgres,resource", mode: hold}}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 30s}
  - {client: B, do: write, value: first-of-B}
  - {heal: partition}
  - {await: A}
  - {client: B, do: release}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {mutex: any, fence: violated, lease: not applicable, token: not applicable}
    status: violation
    why: nobody tells the resource that A's session has ended; A gives up by its own clock, but a busy machine may delay that
