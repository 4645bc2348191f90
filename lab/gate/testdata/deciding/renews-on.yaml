# {"can":["wait","lease","keepalive"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, B give-up-often"
clients: [A, B, C]
key: job-406e71c1a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: leaks
moves:
  - {client: A, move: try}
  - {client: B, move: give-up-often}
