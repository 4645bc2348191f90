# {"can":["lease","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A take-hundreds"
clients: [A, B, C]
key: job-f881b0a5a
ttl: 2s
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: A, move: take-hundreds}
