# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "B try, B shut-down"
clients: [A, B, C]
key: job-322b94c5a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: liveness
moves:
  - {client: B, move: try}
  - {client: B, move: shut-down}
