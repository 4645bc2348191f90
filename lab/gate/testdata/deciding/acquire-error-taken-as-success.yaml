# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try (reset before the answer to EVALSHA on redis)"
clients: [A, B, C]
key: job-03a5aeb3a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: token
moves:
  - {client: A, move: try, fault: reset, from: redis, command: EVALSHA}
