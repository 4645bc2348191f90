# lockcheck run shedlock-late-unlock.yaml --library shedlock-redis
name: shedlock-late-unlock
summary: An unlock after the lease frees the next holder's lock
clients: [A, B, C]
ttl: 3s
moves:
  - {client: A, move: try}
  - {move: outlast}
  - {client: B, move: try}
  - {client: A, move: release}
