# {"can":["wait","token","lease","renew","check","lost"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: race
clients: [A, B, C]
key: job-01d455e3a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {move: race}
