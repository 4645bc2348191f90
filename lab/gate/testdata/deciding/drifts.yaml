# {"can":["wait","lease","keepalive"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, A renew-often"
clients: [A, B, C]
key: job-5f75a6cba
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: hold
moves:
  - {client: A, move: try}
  - {client: A, move: renew-often}
