# lockcheck run redisson-dead-waiter.yaml --library redisson-fair@4.8.0
name: redisson-dead-waiter
summary: A waiter dies, and its place in the queue keeps the others out
clients: [A, B, C]
ttl: 5s
moves:
  - {client: A, move: try}
  - {client: B, move: wait}
  - {client: B, move: die}
