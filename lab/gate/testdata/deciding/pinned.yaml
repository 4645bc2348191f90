# {"can":["wait","lease"],"servers":["redis-1","redis-2","sentinel-1","sentinel-2","sentinel-3"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"],"replication":{"members":["redis-1","redis-2"],"streams":true,"volatile":true,"elects":true}}
name: stories
summary: "switch-over"
clients: [A, B, C]
ttl: 8s
backends: [redis-sentinel]
resources: [fenced]
violates: liveness
moves:
  - {move: switch-over}
