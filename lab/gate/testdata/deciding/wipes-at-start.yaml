# {"can":["lease"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, B die, B start"
clients: [A, B, C]
key: job-5b4bcb39a
ttl: 4.8s
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {client: B, move: die}
  - {client: B, move: start}
