# {"can":["wait","lease","renew"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B wait, A keep, A release, B keep"
clients: [A, B, C]
key: job-03a5aeb3a
ttl: 1s
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: B, move: wait}
  - {client: A, move: keep}
  - {client: A, move: release}
  - {client: B, move: keep}
