# {"can":["lease","check","lost","keepalive","actors"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, A take-more, A cut, outlast"
clients: [A, B, C]
key: job-be37f195a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: take-more}
  - {client: A, move: cut}
  - {move: outlast}
