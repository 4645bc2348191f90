name: many-calls
summary: A random program that makes calls as quickly as it can
clients: [A, B, C]
ttl: 2s
moves:
  - {move: random-program, program: {seed: 1, calls: 100000, keys: 64, holds: 32, operations: [nest]}}
