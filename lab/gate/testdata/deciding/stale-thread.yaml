# {"can":["lease","keepalive","actors"],"servers":["redis"],"measures":true,"ends":true,"evicts":true,"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","failover on servers","latency","evict on servers"]}
name: stories
summary: "random-program {seed: 693381, calls: 1000, keys: 16, holds: 32, operations: [keep]}"
clients: [A, B, C, A2, B2, A3, B3, A4, B4]
nodes: {A2: A, A3: A, A4: A, B2: B, B3: B, B4: B}
key: job-b823e0a6a
ttl: 2s
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {move: random-program, program: {seed: 693381, calls: 1000, keys: 16, holds: 32, operations: [keep]}}
