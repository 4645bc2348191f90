name: stories
summary: "lag, A try, A carry-on"
clients: [A, B, C]
ttl: 8s
moves:
  - {move: lag}
  - {client: A, move: try}
  - {client: A, move: carry-on}
