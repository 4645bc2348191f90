name: stories
clients: [A, B, C]
ttl: 1s
moves:
  - {client: A, move: try-slowly}
