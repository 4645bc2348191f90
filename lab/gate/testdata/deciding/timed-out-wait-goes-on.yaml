# {"can":["wait","renew","check","lost"],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B give-up"
clients: [A, B, C]
key: job-1660f60ca
ttl: 400ms
backends: [postgres-session]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: B, move: give-up}
