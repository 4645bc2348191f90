# {"can":["wait","token","lease","renew","check","lost","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A release, outlast"
clients: [A, B, C]
key: job-42c6241da
ttl: 400ms
backends: [redis]
resources: [fenced]
assume: [keepalive]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: A, move: release}
  - {move: outlast}
