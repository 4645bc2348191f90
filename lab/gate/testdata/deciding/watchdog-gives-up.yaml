# {"can":["wait","lease","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, A keep (error READONLY at EVAL on redis)"
clients: [A, B, C]
key: job-5565ccf4a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try}
  - {client: A, move: keep, fault: error, error: READONLY, to: redis, command: EVAL}
