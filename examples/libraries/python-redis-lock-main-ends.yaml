# lockcheck run python-redis-lock-main-ends.yaml --library python-redis-lock-auto-renewal@4.0.0
name: python-redis-lock-main-ends
summary: The thread that renews a lock keeps its process alive after the main thread has ended
clients: [A, B, C]
ttl: 1s
moves:
  - {client: A, move: try}
  - {client: A, move: end-main}
