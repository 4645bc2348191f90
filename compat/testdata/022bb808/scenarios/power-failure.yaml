# yaml-language-server: $schema=../scenario.schema.json
#
# All servers lose power at once, right after A's grant. A server that had confirmed the
# grant before it synced it forgets the grant, and its token. The control is redis-restarts:
# after a mere kill, the kernel still has the data.
name: power-failure
summary: The servers lose power while A holds the lock; if they had not synced the grant, B is granted the lock too
why: |
  A grant is only as durable as the last sync before its answer.
claims: [R4]
clients: [A, B]
backends: [redis-aof-everysec, redis-aof-always, nats, nats-default, postgres-lease, postgres-async-commit-lease, postgres-synchronous-lease, etcd, zookeeper, kubernetes, mariadb-lease, server]
ttl: 30s
violates: lease

steps:
  # A server that syncs once a second syncs its first write after a pause at once.
  - {client: B, do: acquire, key: first}
  - {client: B, do: release, key: first}
  - {client: A, do: acquire}
  - {client: A, do: write, value: first-of-A}
  - {fault: power-failure, on: servers}
  - {heal: power-failure}
  # Locks of their own show that both reach the servers again.
  - {client: A, do: acquire, key: only-of-A, within: 20s}
  - {client: B, do: acquire, key: only-of-B, within: 20s}
  - {client: B, do: acquire, within: 300ms, may_fail: true}
  - {client: B, do: write, value: first-of-B}
  - {client: A, do: check, may_fail: true}
  - {client: A, do: write, value: second-of-A}
  - {client: B, do: release, may_fail: true}
  - {client: A, do: release, may_fail: true}
  # The next grant shows whether the servers remember their tokens.
  - {client: B, do: acquire, within: 0s, may_fail: true}

expect:
  - backends: [redis-aof-always, nats, postgres-lease, postgres-synchronous-lease, etcd, zookeeper, kubernetes, mariadb-lease]
    properties: {mutex: held, lease: held, fence: held}
    why: the servers had synced the grant before they answered
  - backends: [nats, postgres-lease, etcd]
    properties: {token: held}
  - backends: [nats-default, postgres-async-commit-lease]
    properties: {token: violated}
  - backends: [redis-aof-everysec, nats-default, postgres-async-commit-lease]
    properties: {mutex: violated, lease: violated, fence: violated}
    status: violation
    why: the servers answered before they synced the grant
