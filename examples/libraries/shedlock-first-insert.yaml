# lockcheck run shedlock-first-insert.yaml --library shedlock
name: shedlock-first-insert
summary: The first INSERT of a lock's row is lost, and that client never sends another
clients: [A, B, C]
ttl: 2s
moves:
  - {client: A, move: try, fault: reset, to: postgres, command: COMMIT}
  - {client: A, move: go-first}
