# {"can":["wait","renew","check","lost"],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B visit-others"
clients: [A, B, C]
key: job-c62e0961a
ttl: 400ms
backends: [postgres-session]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: B, move: visit-others}
