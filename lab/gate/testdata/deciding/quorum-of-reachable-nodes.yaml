# {"can":["wait","lease","renew","check","lost","keepalive"],"servers":["redis-1","redis-2","redis-3","redis-4","redis-5"],"quorum":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A split, A try"
clients: [A, B, C]
key: job-4501bdd9a
ttl: 400ms
backends: [redlock]
resources: [fenced]
assume: [keepalive]
violates: lease
moves:
  - {client: A, move: split}
  - {client: A, move: try}
