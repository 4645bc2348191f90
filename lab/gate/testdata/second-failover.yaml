name: stories
summary: After a first failover, the new standby lags behind a grant
clients: [A, B, C]
ttl: 30s
moves:
  - {move: switch-over}
  - {move: begin-again}
  - {move: lag}
  - {client: A, move: try}
  - {move: fail-over}
