# {"can":["wait","renew","check","lost"],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A renew (reset before SELECT on postgres)"
clients: [A, B, C]
key: job-29eafbc6a
ttl: 400ms
backends: [postgres-session]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: renew, fault: reset, to: postgres, command: SELECT}
