# {"can":["wait","token","lease","renew","check","lost"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B wait, A release, B keep"
clients: [A, B, C]
key: job-daf0d7eda
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {client: B, move: wait}
  - {client: A, move: release}
  - {client: B, move: keep}
