# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A visit"
clients: [A, B, C]
key: job-61278539a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: token
moves:
  - {client: A, move: visit}
