# {"can":[],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, A release (error statement-timeout at SELECT on postgres)"
clients: [A, B, C]
key: job-47156ef9a
ttl: 400ms
backends: [postgres-session]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: A, move: release, fault: error, error: statement-timeout, to: postgres, command: SELECT}
