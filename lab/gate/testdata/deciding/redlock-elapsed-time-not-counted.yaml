# {"can":["wait","lease","renew","check","lost","keepalive"],"servers":["redis-1","redis-2","redis-3","redis-4","redis-5"],"quorum":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try (latency before SET on redis-1)"
clients: [A, B, C]
key: job-27f9095aa
ttl: 400ms
backends: [redlock]
resources: [fenced]
assume: [keepalive]
violates: mutex
moves:
  - {client: A, move: try, fault: latency, to: redis-1, command: SET}
