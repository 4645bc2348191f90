# {"can":["wait","lease","renew","check","lost"],"servers":["redis-1","redis-2","redis-3","redis-4","redis-5"],"quorum":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B wait, A cut, outlast"
clients: [A, B, C]
key: job-c6c5bf33a
ttl: 1.6s
backends: [redlock]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: B, move: wait}
  - {client: A, move: cut}
  - {move: outlast}
