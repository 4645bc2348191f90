# {"can":["wait","lease","renew"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "B try, A wait"
clients: [A, B, C]
key: job-28da5099a
ttl: 2s
backends: [redis]
resources: [fenced]
violates: wait
moves:
  - {client: B, move: try}
  - {client: A, move: wait}
