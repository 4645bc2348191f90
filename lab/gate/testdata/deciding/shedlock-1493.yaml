# {"can":["wait","renew","lease"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, A nest"
clients: [A, B, C]
key: job-b3907949a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: A, move: nest}
