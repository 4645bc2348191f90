# {"can":["wait","lease","renew"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, B give-up"
clients: [A, B, C]
key: job-eb9a39b4a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: errors
moves:
  - {client: A, move: try}
  - {client: B, move: give-up}
