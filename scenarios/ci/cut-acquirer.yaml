# yaml-language-server: $schema=../scenario.schema.json
#
# B reaches a majority of the lock's servers and holds the lock. A reaches only the other
# servers. A must not be granted the lock, for example because it takes an error for
# success, or because it counts a majority only among the servers that it reaches.
name: cut-acquirer
summary: B holds the lock on a majority of the servers. A can reach only the remaining servers, and must not get the lock
why: |
  A majority means more than half of all servers, not of those that answer.
clients: [A, B, C]
resources: [fenced]
ttl: 600ms
steps:
  # C makes the servers load what clients send only once, such as a script.
  - {client: C, do: acquire, key: other}
  - {client: C, do: release, key: other}
  - {fault: partition, on: A, with: {shape: split, groups: "A,minority|B,C,majority", mode: refuse}}
  - {client: B, do: acquire, within: 20 ttl}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: acquire, within: 0s, queue: true, may_fail: true}
  - {client: C, do: acquire, key: other}
  # B waits in vain for another lock, so that A has time to claim the lock by mistake.
  - {client: B, do: acquire, key: other, within: 0.3 ttl, may_fail: true}
  - {client: B, do: write, value: second-of-B, may_fail: true}
  - {client: B, do: release, may_fail: true}
  - {heal: partition}
  - {await: A}
  - {client: A, do: release, may_fail: true}
excuse:
  - properties: [liveness]
    why: a client that was partitioned may need seconds to find its servers again
expect:
  - properties: {mutex: held}
    status: pass
