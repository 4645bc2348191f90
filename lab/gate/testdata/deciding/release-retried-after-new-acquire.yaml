# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A release (reset before the answer to EVALSHA on redis)"
clients: [A, B, C]
key: job-34bcedf4a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: lease
moves:
  - {client: A, move: try}
  - {client: A, move: release, fault: reset, from: redis, command: EVALSHA}
