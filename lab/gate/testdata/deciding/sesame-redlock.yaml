# {"can":["lease","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, A cut, outlast, B visit"
clients: [A, B, C]
key: job-dc2d716fa
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: cut}
  - {move: outlast}
  - {client: B, move: visit}
