# {"can":["wait","lease","renew","keepalive","confirms"],"servers":["redis"],"measures":true,"ends":true,"evicts":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency","evict on servers"]}
name: stories
summary: "A try, A end-main"
clients: [A, B, C]
key: job-5565ccf4a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: try}
  - {client: A, move: end-main}
