# {"can":["wait","renew","check","lost"],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A visit"
clients: [A, B, C]
key: job-fc4fdf02a
ttl: 400ms
backends: [postgres-session]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: visit}
