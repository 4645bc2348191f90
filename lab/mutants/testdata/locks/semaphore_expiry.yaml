name: stories
clients: [A, B, C, D]
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {move: linger}
  - {client: C, move: try}
  - {move: linger}
