# yaml-language-server: $schema=../scenario.schema.json
#
# The control: the same clients, lock and resource as in gc-pause, but no fault. A checker
# that finds violations everywhere proves nothing, so any violation here is a bug in the
# lock or in lockcheck. B also tries to take the lock while A holds it, because exclusion
# is not tested unless clients contend.
name: no-fault
summary: Two clients take turns at one lock; B also tries in vain while A holds it; nothing goes wrong
why: |
  This is the control for all other scenarios: without a fault, no property may be
  violated.
clients: [A, B]
bound: 4 ttl

steps:
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  # A holds the lock, so B must not get it.
  - {client: B, do: acquire, within: 0.1 ttl, may_fail: true}
  - {client: A, do: check}
  - {client: A, do: write, value: second-of-A}
  - {client: A, do: release}
  # Only a lock that is never freed has B wait for so long.
  - {client: B, do: acquire, within: 6 ttl}
  - {client: B, do: check}
  - {client: B, do: write, value: first-of-B}
  - {client: B, do: release}

expect:
  - properties: {mutex: held, fence: held}
    status: pass
  - traits: lease
    properties: {lease: held}
  - without: lease
    properties: {lease: not applicable}
  - traits: token
    properties: {token: held}
  - without: token
    properties: {token: not applicable}
