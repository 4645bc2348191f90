# {"can":["lease","keepalive","shared"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try-shared, B try-shared, A die-sharing"
clients: [A, B, C]
key: job-044f59a4a
ttl: 2s
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try-shared}
  - {client: B, move: try-shared}
  - {client: A, move: die-sharing}
