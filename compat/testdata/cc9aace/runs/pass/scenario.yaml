# yaml-language-server: $schema=./scenario.schema.json
#
# The control. The same clients, lock and resource as in gc-pause, and no fault.
# It exists because a checker that finds violations everywhere proves nothing:
# whatever goes wrong here is the lock's fault, or ours. B also tries while A
# holds, since an exclusion that nobody contends for was not tested.
name: no-fault
summary: Two clients take turns at one lock, one of them also in vain, and nothing goes wrong
why: |
  The control of all other scenarios: no property may be violated without a
  fault.
clients: [A, B]

steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  # A holds: B must not get the lock.
  - {client: B, do: acquire, within: 0.1 ttl, may_fail: true}
  - {client: A, do: check}
  - {client: A, do: write, value: second-of-A}
  - {client: A, do: release}
  - {client: B, do: acquire}
  - {client: B, do: check}
  - {client: B, do: write, value: first-of-B}
  - {client: B, do: release}

expect:
  - properties: {mutex: held, fence: held}
    status: pass
  - backends: [redis, etcd, memory]
    properties: {lease: held}
  - backends: [postgres-session, postgres-xact]
    properties: {lease: not applicable, token: not applicable}
    why: advisory locks have neither leases nor tokens
  - backends: redis
    properties: {token: not applicable}
    why: the random value of a Redis lock has no order
  - backends: [etcd, memory]
    properties: {token: held}
