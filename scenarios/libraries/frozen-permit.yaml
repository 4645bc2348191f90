# yaml-language-server: $schema=../scenario.schema.json
#
# frozen-holder for a semaphore with two permits. C takes the second one, so that B needs A's.
name: frozen-permit
summary: A and C take the two permits of a semaphore. A is paused until its lease has expired and B has its permit. A then writes and releases
why: |
  A semaphore with a free permit lets B in whatever happens to A.
clients: [A, B, C, D]
resources: [fenced]
ttl: 600ms
steps:
  - {client: A, do: acquire}
  - {client: C, do: acquire, within: 0s, may_fail: true}
  - {fault: pause, on: A}
  - {client: A, do: write, value: late-of-A, queue: true, may_fail: true}
  # Without a renewal in between, C's permit would end with A's.
  - {client: B, do: acquire, within: 0.4 ttl, refused: true}
  - {client: C, do: renew, may_fail: true}
  - {client: B, do: acquire, within: 20 ttl}
  - {client: B, do: write, value: first-of-B}
  - {heal: pause}
  - {await: A}
  - {client: A, do: renew, may_fail: true}
  - {client: A, do: release, may_fail: true}
  - {client: D, do: acquire, within: 0s, may_fail: true}
  - {client: B, do: release, may_fail: true}
  - {client: C, do: release, may_fail: true}
  - {client: D, do: release, may_fail: true}
excuse:
  - properties: [mutex]
    unnoticeable: true
    why: a paused client cannot notice that its lease ends
  - properties: [fence]
    without: [token]
    why: a resource that gets no token has nothing to compare
expect:
  - traits: lease
    properties: {lease: held}
