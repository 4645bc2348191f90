# {"can":["lease"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A visit"
clients: [A, B, C]
key: job-59a28c48a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: visit}
