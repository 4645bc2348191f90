# yaml-language-server: $schema=../scenario.schema.json
#
# The wall clocks of all servers jump by a minute while A holds the lock. B tries for half a
# lease, and both write if they can. The control is no-fault, or alternative-no-fault.
name: server-clocks-jump
summary: The wall clocks of the servers jump while A holds; B tries to get the lock, and A writes afterwards
why: |
  A lock that ends with a session, or that no server measures, should not depend on a wall clock.
clients: [A, B]
backends: [nats, kubernetes, postgres-session, postgres-xact, mariadb-session, unique-constraint, idempotency-key, conditional-write]
ttl: 4s
steps:
  - {client: A, do: acquire}
  - {fault: clock, on: servers, with: {jump: 60s}}
  - {client: B, do: acquire, within: 0.5 ttl, may_fail: true}
  - {client: B, do: write, value: first-of-B}
  - {client: B, do: release, may_fail: true}
  - {client: A, do: write, value: first-of-A, may_fail: true}
  - {client: A, do: release, may_fail: true}
expect:
  - properties: {fence: held, mutex: any}
