# yaml-language-server: $schema=../scenario.schema.json
#
# A program is told to end while it cannot run: a rollout stops the pods of a node that is
# overloaded or migrates. It releases the lock as soon as it runs again, and another client
# holds the lock by then. docs/findings.md tells which releases of client-go fail.
name: late-release
summary: A is paused, so its release arrives only after B has got the lock. B must keep the lock, so C must be refused
why: |
  Who gives up a lock must not give up that of the next holder.
clients: [A, B, C]
resources: [fenced]
ttl: 3s
violates: lease
steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  # The answer that would tell A of B comes later than the request to release.
  - {fault: latency, on: A, with: {peers: servers, delay: 25ms}}
  - {fault: pause, on: A}
  - {client: A, do: release, queue: true, may_fail: true}
  - {client: B, do: acquire, within: 20 ttl}
  # B had to wait, so nobody knows exactly when its lease began. It takes the lock again.
  - {client: B, do: release, may_fail: true}
  - {client: B, do: acquire, within: 20 ttl}
  - {heal: pause}
  - {await: A}
  - {client: C, do: acquire, within: 0s, may_fail: true}
  - {client: C, do: write, value: first-of-C, may_fail: true}
  - {client: B, do: write, value: late-of-B, may_fail: true}
  - {client: B, do: release, may_fail: true}
  - {client: C, do: release, may_fail: true}
expect:
  - traits: lease
    properties: {lease: held}
    why: the lock compares its holder with the client that releases it
