# {"can":["wait","lease"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A visit, B try, A release-again"
clients: [A, B, C]
key: job-5565ccf4a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: release
moves:
  - {client: A, move: visit}
  - {client: B, move: try}
  - {client: A, move: release-again}
