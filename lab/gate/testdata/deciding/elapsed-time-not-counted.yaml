# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try (partition before the answer to EVALSHA on redis)"
clients: [A, B, C]
key: job-0eabd737a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: mutex
moves:
  - {client: A, move: try, fault: partition, from: redis, command: EVALSHA}
