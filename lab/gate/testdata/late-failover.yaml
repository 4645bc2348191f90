name: late-failover
summary: The replica is cut off only after the Sentinels have looked at it twice, and a failover then loses the grant
clients: [A, B]
ttl: 60s
steps:
  - {client: A, do: acquire, key: before}
  - {client: B, do: acquire, key: before, within: 12s, refused: true}
  - {fault: partition, on: redis-1, with: {peers: redis-2, mode: hold}}
  - {client: A, do: acquire}
  - {fault: failover, on: [redis-1, redis-2], with: {how: elect}}
  - {heal: partition}
  - {heal: failover}
  - {client: B, do: acquire, key: other, within: 5s}
  - {client: B, do: acquire, within: 300ms, may_fail: true}
