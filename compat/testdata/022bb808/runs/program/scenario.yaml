name: job
summary: "A working for longer than a lease"
clients: [A, B]
key: k
ttl: 1s
moves:
  - {client: A, move: start}
  - {client: B, move: start}
  - {move: outlast}
