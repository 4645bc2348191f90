# {"can":["wait","lease","renew","keepalive","confirms"],"servers":["redis"],"measures":true,"ends":true,"evicts":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency","evict on servers"]}
name: stories
summary: "A try, A evict"
clients: [A, B, C]
key: job-5565ccf4a
ttl: 2s
backends: [redis]
resources: [fenced]
violates: hold
moves:
  - {client: A, move: try}
  - {client: A, move: evict}
