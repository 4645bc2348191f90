# {"can":["wait","lease","renew"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, B wait"
clients: [A, B, C]
key: job-4af8f51fa
ttl: 2s
backends: [redis]
resources: [fenced]
violates: wait
moves:
  - {client: A, move: try}
  - {client: B, move: wait}
