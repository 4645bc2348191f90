name: evict
clients: [A, B, C]
ttl: 2s
moves:
  - {client: A, move: try}
  - {client: A, move: evict}
