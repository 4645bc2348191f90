# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A release (latency before DEL on redis)"
clients: [A, B, C]
key: job-9f8d70d0a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: lease
moves:
  - {client: A, move: try}
  - {client: A, move: release, fault: latency, to: redis, command: DEL}
