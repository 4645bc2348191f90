# yaml-language-server: $schema=../scenario.schema.json
#
# cut-holder for a semaphore with two permits. C takes the second one, so that B needs A's.
name: cut-permit
summary: A and C take the two permits of a semaphore, and A is partitioned from the servers. A must stop acting as a holder before B gets A's permit
why: |
  A semaphore with a free permit lets B in whatever happens to A.
clients: [A, B, C]
resources: [fenced]
ttl: 600ms
steps:
  - {client: A, do: acquire}
  - {client: C, do: acquire, within: 0s, may_fail: true}
  - {fault: partition, on: A, with: {peers: servers, mode: hold}}
  # Without a renewal in between, C's permit would end with A's.
  - {client: B, do: acquire, within: 0.4 ttl, refused: true}
  - {client: C, do: renew, may_fail: true}
  - {client: B, do: acquire, within: 20 ttl}
  - {client: C, do: renew, may_fail: true}
  - {client: A, do: check, may_fail: true}
  - {await: one-holder}
  - {client: B, do: release, may_fail: true}
  - {client: C, do: release, may_fail: true}
  - {heal: partition}
excuse:
  - properties: [mutex]
    without: [lost, deadline]
    unnoticeable: true
    why: nobody tells a client of its loss if it neither keeps a deadline nor watches the lock
expect:
  - traits: lease
    properties: {lease: held}
