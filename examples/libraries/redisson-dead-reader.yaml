# lockcheck run redisson-dead-reader.yaml --library redisson-read-write@4.3.1
name: redisson-dead-reader
summary: A living reader renews the lease of a dead one
clients: [A, B, C]
ttl: 3s
moves:
  - {client: A, move: try-shared}
  - {client: B, move: try-shared}
  - {client: A, move: die-sharing}
