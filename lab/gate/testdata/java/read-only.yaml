name: stories
summary: "A try (error READONLY at EVALSHA), A carry-on"
clients: [A, B, C]
ttl: 8s
moves:
  - {client: A, move: try, fault: error, error: READONLY, to: servers, command: EVALSHA}
  - {client: A, move: carry-on}
