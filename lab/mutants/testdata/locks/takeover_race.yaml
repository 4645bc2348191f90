name: stories
clients: [A, B, C]
ttl: 400ms
backends: [mariadb-lease]
resources: [fenced]
violates: lease
moves:
  - {client: A, move: try}
  - {move: outlast}
  - {client: B, move: try, overtaken_by: C, doing: try, to: mariadb, command: DELETE}
