name: stories
clients: [A, A2, C]
nodes: {A2: A}
ttl: 400ms
backends: [postgres-lease]
resources: [fenced]
violates: lease
moves:
  - {move: race}
