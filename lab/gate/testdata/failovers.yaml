name: stories
summary: The replica misses a grant, and later the primaries change places again; faults must still reach the clients' messages
clients: [A, B, C]
ttl: 30s
moves:
  - {move: lag}
  - {client: A, move: try}
  - {move: fail-over}
  - {move: begin-again}
  - {move: switch-over}
  - {move: begin-again}
  - {client: A, move: try, overtaken_by: B, doing: try, to: servers, command: SET}
