# {"can":["wait","lease","renew","keepalive","confirms"],"servers":["redis"],"measures":true,"ends":true,"evicts":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency","evict on servers"]}
name: stories
summary: "A get-errors"
clients: [A, B, C]
key: job-5565ccf4a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {client: A, move: get-errors}
