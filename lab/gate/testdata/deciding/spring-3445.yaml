# {"can":["wait","lease"],"servers":["postgres"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, A release (error deadlock at DELETE on postgres)"
clients: [A, B, C]
key: job-b3907949a
ttl: 400ms
backends: [postgres-lease]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: A, move: release, fault: error, error: deadlock, to: postgres, command: DELETE}
