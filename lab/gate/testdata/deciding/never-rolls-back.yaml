# {"can":[],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try (error statement-timeout at SELECT on postgres)"
clients: [A, B, C]
key: job-27e59a35a
ttl: 400ms
backends: [postgres-lease]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try, fault: error, error: statement-timeout, to: postgres, command: SELECT}
