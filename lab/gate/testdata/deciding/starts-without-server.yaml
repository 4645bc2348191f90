# {"can":["lease"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A shut-down, A start-cut-off"
clients: [A, B, C]
key: job-930a0f0da
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: shut-down}
  - {client: A, move: start-cut-off}
