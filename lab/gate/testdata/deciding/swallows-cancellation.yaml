# {"can":["wait","lease","cancel"],"servers":["redis"],"measures":true,"ends":true,"evicts":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency","evict on servers"]}
name: stories
summary: "A wait-cancelled"
clients: [A, B, C]
key: job-f1856a9da
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: errors
moves:
  - {client: A, move: wait-cancelled}
