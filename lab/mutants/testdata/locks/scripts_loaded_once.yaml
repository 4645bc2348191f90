name: stories
clients: [A, B, C]
ttl: 400ms
backends: [redis]
resources: [fenced]
violates: liveness
moves:
  - {move: restart}
