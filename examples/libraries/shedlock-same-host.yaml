# lockcheck run shedlock-same-host.yaml --library shedlock
name: shedlock-same-host
summary: An unlock after the lease frees the lock of another thread on the same host
clients: [A, A2, C]
nodes: {A2: A}
ttl: 3s
moves:
  - {client: A, move: try}
  - {move: outlast}
  - {client: A2, move: try}
  - {client: A, move: release}
