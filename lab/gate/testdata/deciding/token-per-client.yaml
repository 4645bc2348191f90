# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try"
clients: [A, B, C]
key: job-5c32a01fa
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: token
moves:
  - {client: A, move: try}
