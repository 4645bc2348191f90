# {"can":["lease","keepalive"],"servers":["redis"],"measures":true,"ends":true,"evicts":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency","evict on servers"]}
name: stories
summary: "random-program {seed: 452954, calls: 100, keys: 128, holds: 8, operations: [nest]}"
clients: [A, B, C]
key: job-c5316912a
ttl: 2s
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {move: random-program, program: {seed: 452954, calls: 100, keys: 128, holds: 8, operations: [nest]}}
