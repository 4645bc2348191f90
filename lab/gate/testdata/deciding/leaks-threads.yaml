# {"can":["wait","lease","renew"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A visit-often"
clients: [A, B, C]
key: job-57e572cfa
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: leaks
moves:
  - {client: A, move: visit-often}
