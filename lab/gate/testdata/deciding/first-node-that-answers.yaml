# {"can":["wait","lease","renew","check","lost","keepalive"],"servers":["redis-1","redis-2","redis-3","redis-4","redis-5"],"quorum":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try (B try before SET on redis-1)"
clients: [A, B, C]
key: job-1ffd4e48a
ttl: 400ms
backends: [redlock]
resources: [fenced]
assume: [keepalive]
violates: lease
moves:
  - {client: A, move: try, overtaken_by: B, doing: try, to: redis-1, command: SET}
