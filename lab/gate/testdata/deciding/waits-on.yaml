# {"can":["wait","lease","renew"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "B try, A give-up-often"
clients: [A, B, C]
key: job-ede0b96ca
ttl: 2s
backends: [redis]
resources: [fenced]
violates: wait
moves:
  - {client: B, move: try}
  - {client: A, move: give-up-often}
