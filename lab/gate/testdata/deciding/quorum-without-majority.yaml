# {"can":["wait","lease","renew","check","lost","keepalive"],"servers":["redis-1","redis-2","redis-3","redis-4","redis-5"],"quorum":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: contend
clients: [A, B, C]
key: job-968f25cda
ttl: 400ms
backends: [redlock]
resources: [fenced]
assume: [keepalive]
violates: lease
moves:
  - {move: contend}
