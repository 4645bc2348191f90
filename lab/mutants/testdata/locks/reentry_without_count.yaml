name: stories
clients: [A, B, C]
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {client: A, move: re-enter}
  - {client: A, move: release}
