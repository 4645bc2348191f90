# {"can":["wait","lease","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try (withhold before EVAL on redis)"
clients: [A, B, C]
key: job-cd2bce7aa
ttl: 14s
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try, fault: withhold, to: redis, command: EVAL}
