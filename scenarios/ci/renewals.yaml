# yaml-language-server: $schema=../scenario.schema.json
#
# `lockcheck run` repeats this scenario with single faults. Faults at the renewals show whether
# a lease lasts as long as the last renewal promised, and whether the holder learns that it
# has ended.
name: renewals
summary: Two clients take turns at one lock, and hold it for longer than a lease
why: |
  A client must keep the lock while it renews it, and lose the lock when it cannot.
resources: [fenced]
ttl: 600ms
single_faults: true
bound: 4 ttl
workload:
  clients: 2
  join: 0.1 ttl
  wait: 8 ttl
  work: 1.5 ttl
  renew: 0.25 ttl
  check: true
  operations: 2
excuse:
  - properties: [mutex]
    without: [renew, keepalive]
    leased: true
    why: a lease that nobody can renew ends while its holder still works
  - properties: [fence]
    without: [token]
    why: the resource has no token with which to reject writes after the end of a lease
expect:
  - properties: {mutex: held}
    status: pass
