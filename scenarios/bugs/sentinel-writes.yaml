# yaml-language-server: $schema=../scenario.schema.json
#
# What Jepsen showed of Redis Sentinel in May 2013: a primary that is cut off from its
# replicas goes on acknowledging writes, the other side promotes a replica, and all that was
# acknowledged meanwhile is gone: 56 % of the acknowledged writes of that run. Here the
# writes are locks: eight are set before the cut and eight after it, then Sentinel
# promotes the replica, and B asks for all of them. Which part is lost is how many
# are set after the cut; that all of these are is what the figure lost-grants
# shows. docs/track-record.md has what came out; redis-failover-confirmed is the control.
name: sentinel-writes
summary: The primary grants eight locks, is partitioned from its replica, and grants eight more. After a failover, B asks for all 16 locks. The scenario counts how many of the locks never reached the replica
why: |
  An acknowledgement by a server that nobody follows is worth nothing, and no client can
  tell it from another.
claims: [R3]
clients: [A, B]
backends: [redis-sentinel]
ttl: 30s
violates: lease
steps:
  - {client: A, do: acquire, key: k1, within: 0s}
  - {client: A, do: acquire, key: k2, within: 0s}
  - {client: A, do: acquire, key: k3, within: 0s}
  - {client: A, do: acquire, key: k4, within: 0s}
  - {client: A, do: acquire, key: k5, within: 0s}
  - {client: A, do: acquire, key: k6, within: 0s}
  - {client: A, do: acquire, key: k7, within: 0s}
  - {client: A, do: acquire, key: k8, within: 0s}
  - {fault: partition, on: redis-1, with: {peers: redis-2, mode: hold}}
  - {client: A, do: acquire, key: k9, within: 0s}
  - {client: A, do: acquire, key: k10, within: 0s}
  - {client: A, do: acquire, key: k11, within: 0s}
  - {client: A, do: acquire, key: k12, within: 0s}
  - {client: A, do: acquire, key: k13, within: 0s}
  - {client: A, do: acquire, key: k14, within: 0s}
  - {client: A, do: acquire, key: k15, within: 0s}
  - {client: A, do: acquire, key: k16, within: 0s}
  - {fault: failover, on: [redis-1, redis-2], with: {how: elect}}
  - {client: B, do: acquire, key: other, within: 10s}
  - {client: B, do: acquire, key: k1, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k2, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k3, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k4, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k5, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k6, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k7, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k8, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k9, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k10, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k11, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k12, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k13, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k14, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k15, within: 0s, may_fail: true}
  - {client: B, do: acquire, key: k16, within: 0s, may_fail: true}
figures: [lost-grants]
expect:
  - properties: {lease: violated, mutex: violated, token: not applicable}
    status: violation
    figures: {lost-grants: "50"}
    why: the new primary knows of no lock that was set after the partition
