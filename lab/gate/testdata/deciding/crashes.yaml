# {"can":["wait","lease","keepalive"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "B try, A give-up-often"
clients: [A, B, C]
key: job-1ffd4e48a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: errors
moves:
  - {client: B, move: try}
  - {client: A, move: give-up-often}
