# {"can":["wait","lease","renew"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A try, A renew-often, A die"
clients: [A, B, C]
key: job-bae1f711a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: hold
moves:
  - {client: A, move: try}
  - {client: A, move: renew-often}
  - {client: A, move: die}
