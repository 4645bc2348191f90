# {"can":["wait","lease","renew"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try-slowly"
clients: [A, B, C]
key: job-482971ada
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {client: A, move: try-slowly}
