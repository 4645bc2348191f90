# {"can":["lease","semaphore"],"permits":2,"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "A try, linger, B try, linger"
clients: [A, B, C, D]
key: job-42774b04a
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {move: linger}
  - {client: B, move: try}
  - {move: linger}
