# {"can":["lease","keepalive","actors"],"servers":["redis"],"measures":true,"ends":true,"evicts":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency","evict on servers"]}
name: stories
summary: "random-program {seed: 452954, calls: 100, keys: 512, holds: 32, names: spaced, operations: [nest, keep]}"
clients: [A, B, C, A2, B2, A3, B3, A4, B4]
nodes: {A2: A, A3: A, A4: A, B2: B, B3: B, B4: B}
key: job-883383b2a
ttl: 2s
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {move: random-program, program: {seed: 452954, calls: 100, keys: 512, holds: 32, names: spaced, operations: [nest, keep]}}
