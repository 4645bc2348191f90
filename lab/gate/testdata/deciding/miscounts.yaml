# {"can":["lease","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A take-hundreds"
clients: [A, B, C]
key: job-e85a2726a
ttl: 1.6s
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: take-hundreds}
