# {"can":["wait","lease","durable"],"servers":["redis-1","redis-2"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"],"replication":{"members":["redis-1","redis-2"],"streams":true,"volatile":true}}
name: stories
summary: "lag, A try, catch-up"
clients: [A, B, C]
ttl: 8s
backends: [redis-replicated]
resources: [fenced]
violates: liveness
moves:
  - {move: lag}
  - {client: A, move: try}
  - {move: catch-up}
