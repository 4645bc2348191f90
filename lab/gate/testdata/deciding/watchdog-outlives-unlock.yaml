# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B shut-down"
clients: [A, B, C]
key: job-22b132f6a
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: B, move: shut-down}
