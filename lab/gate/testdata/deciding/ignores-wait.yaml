# {"can":["wait","lease","durable"],"servers":["redis-1","redis-2"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"],"replication":{"members":["redis-1","redis-2"],"streams":true,"volatile":true}}
name: stories
summary: "lag, A try, fail-over"
clients: [A, B, C]
ttl: 8s
backends: [redis-replicated]
resources: [fenced]
violates: lease
moves:
  - {move: lag}
  - {client: A, move: try}
  - {move: fail-over}
