# lockcheck run redisson-interrupted.yaml --library redisson@4.8.0
name: redisson-interrupted
summary: An interrupted acquire throws, and its lock is renewed for ever
clients: [A, B, C]
ttl: 2s
moves:
  - {client: A, move: try-cancelled}
