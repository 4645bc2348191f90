# lockcheck run curator-missed-turn.yaml --library curator-leader-latch@5.7.1 --nodes 1
name: curator-missed-turn
summary: A latch comes back after its parent node has gone, and never leads
clients: [A, B, C]
ttl: 2s
moves:
  - {client: A, move: try}
  - {client: B, move: miss-turn}
