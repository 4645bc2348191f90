# {"can":["wait","lease","keepalive"],"servers":["redis"],"measures":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency"]}
name: stories
summary: "A visit, B try, A give-up-often"
clients: [A, B, C]
key: job-99e13fe2a
ttl: 800ms
backends: [redis]
resources: [fenced]
violates: hold
moves:
  - {client: A, move: visit}
  - {client: B, move: try}
  - {client: A, move: give-up-often}
