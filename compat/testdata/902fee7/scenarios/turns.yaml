# yaml-language-server: $schema=../scenario.schema.json
#
# This workload is short enough to be repeated with a fault at each of its messages. It has
# more clients and more turns than the scenarios that consist of steps.
name: turns
summary: Three clients take turns at one lock, twice each
why: |
  Most broken locks fail only with three clients: a fault on the first one lasts longer
  than its lease, the second is granted the lock in the meantime, and the third is
  granted it too.
resources: [fenced]
ttl: 600ms
single_faults: true
bound: 4 ttl
workload:
  clients: 3
  wait: 6 ttl
  work: 0.3 ttl
  think: 0.1 ttl
  renew: 0.2 ttl
  check: true
  operations: 6
excuse:
  - properties: [mutex]
    unnoticeable: true
    why: on a busy machine, a client may work for longer than its lease
  - properties: [fence]
    without: [token]
    why: the resource has no token with which to reject writes after the end of a lease
expect:
  - properties: {mutex: held, fence: held}
    status: pass
  - traits: lease
    properties: {lease: held}
  - traits: token
    properties: {token: held}
