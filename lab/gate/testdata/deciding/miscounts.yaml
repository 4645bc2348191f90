# {"can":["lease","keepalive"],"servers":["redis"],"faults":["partition","kill","restart on servers","pause","reset","clock","partition on servers","latency"]}
name: stories
summary: "random-program {seed: 616436, calls: 2000, keys: 512, holds: 200, names: path, operations: [nest, write, release-again, keep]}"
clients: [A, B, C]
key: job-afc75bc2a
ttl: 2s
backends: [redis]
resources: [fenced]
violates: mutex
moves:
  - {move: random-program, program: {seed: 616436, calls: 2000, keys: 512, holds: 200, names: path, operations: [nest, write, release-again, keep]}}
