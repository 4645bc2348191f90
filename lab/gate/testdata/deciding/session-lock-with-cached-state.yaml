# {"can":["wait","renew","check","lost"],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "B try, B take-hundreds"
clients: [A, B, C]
key: job-a082a0c4a
ttl: 400ms
backends: [postgres-session]
resources: [fenced]
violates: mutex
moves:
  - {client: B, move: try}
  - {client: B, move: take-hundreds}
