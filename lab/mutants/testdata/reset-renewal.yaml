# The lease is long, so that no heartbeat tells A of its loss before the check.
name: reset-renewal
summary: A's connection breaks during a renewal; A must not claim the lock after that
clients: [A, B]
ttl: 20s
messages:
  - {fault: reset, client: A, do: renew, to: postgres, command: SELECT}
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {client: A, do: renew, may_fail: true}
  - {client: B, do: acquire, within: 1 ttl}
  - {client: A, do: check, may_fail: true}
  - {client: B, do: write, value: first-of-B}
  - {client: B, do: release}
