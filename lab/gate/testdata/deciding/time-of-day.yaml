# {"can":["wait","lease","keepalive"],"servers":["redis"],"measures":true,"ends":true,"evicts":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency","evict on servers"]}
name: stories
summary: "A clock-behind"
clients: [A, B, C]
key: job-3f1f191ba
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: clock-behind}
