# {"can":["wait","lease","renew"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try (B try before SET on redis)"
clients: [A, B, C]
key: job-599dad44a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: errors
moves:
  - {client: A, move: try, overtaken_by: B, doing: try, to: redis, command: SET}
