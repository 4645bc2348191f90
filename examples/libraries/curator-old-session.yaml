# lockcheck run curator-old-session.yaml --library curator-leader-latch@5.6.0 --nodes 1
name: curator-old-session
summary: After an outage, a latch leads on the node of its old session
clients: [A, B, C]
ttl: 4s
moves:
  - {client: A, move: try}
  - {client: B, move: wait-out}
